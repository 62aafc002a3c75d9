// Package natsapi tunnels journald's HTTP API through NATS, for clients that
// have only a NATS connection. It defines the protocol and implements the
// client; package natsgateway is the server.
//
// A request is one message to [Subject]. A response may be too large for one
// message, or an endless stream, so the client pulls it in parts:
//
//	client sends                      server replies
//	Subject: RequestHeader, body      StatusHeader, NextHeader: S, part 1
//	S: empty message                  NextHeader: S, part 2
//	S: empty message                  last part
//
// The server sends nothing unasked. A slow client therefore slows down its own
// stream, and a lost part shows as a failed request.
package natsapi

const (
	// Subject receives the requests.
	Subject = "journald.api"

	// BodyPrefix is the prefix of the subjects in [NextHeader].
	BodyPrefix = "journald.body."

	// GatewayMetadata is a key that the gateway adds to a stream's metadata
	// when it answers in place of JetStream. It tells a client to use this
	// protocol instead of accessing the stream directly.
	GatewayMetadata = "journald-gateway"

	// FromGateway is the value that the gateway gives that key.
	FromGateway = "1"

	// ForReleasedClients is the value of that key if only clients that fold by older rules
	// must use this protocol. It is in the stream's own metadata.
	ForReleasedClients = "for-released-clients"

	// ForAllClients is its value there if the journal may be cut or restored.
	ForAllClients = "for-all-clients"
)

// Headers of the protocol. All others are those of HTTP.
const (
	RequestHeader = "Journald-Request" // method and path: GET /v1/groups
	StatusHeader  = "Journald-Status"  // HTTP status code
	NextHeader    = "Journald-Next"    // subject for the next part, if any
	CloseHeader   = "Journald-Close"   // the client wants no more parts
	ErrorHeader   = "Journald-Error"   // reason why the body is incomplete
)
