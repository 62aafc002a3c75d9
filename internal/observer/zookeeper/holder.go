package zookeeper

import (
	"bytes"
	"cmp"
	"strconv"

	"encoding/json/v2"

	"google.golang.org/protobuf/encoding/protowire"
)

// holderName returns the name in the data of a single znode, or "" if the data is binary and of no known format.
func holderName(data []byte) string {
	var known struct {
		Broker *int   `json:"brokerid"`  // Kafka's controller
		Node   string `json:"node_name"` // the leader of a shard in Solr
		ID     string `json:"id"`        // Solr's overseer
	}
	isJSON := json.Unmarshal(data, &known) == nil
	switch _, master, isHBase := bytes.Cut(data, []byte("PBUF")); {
	case isJSON && known.Broker != nil:
		return "broker-" + strconv.Itoa(*known.Broker)
	case isJSON:
		return cmp.Or(known.Node, known.ID, string(data))
	case isHBase:
		return string(field(field(master, 1), 1)) // Master.master.host_name
	case bytes.ContainsFunc(data, func(r rune) bool { return r < ' ' }):
		return string(field(data, 2)) // the id of a NameNode in HDFS, or of a ResourceManager in YARN
	}
	return string(data)
}

// field returns a string or a message inside a protobuf message, or nil.
func field(message []byte, wanted protowire.Number) []byte {
	for {
		number, kind, length := protowire.ConsumeField(message)
		if length < 0 {
			return nil
		}
		if number == wanted && kind == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(message[protowire.SizeTag(number):])
			return value
		}
		message = message[length:]
	}
}
