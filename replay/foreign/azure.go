package foreign

import (
	"fmt"

	"encoding/json/jsontext"
	"encoding/json/v2"
)

// azureTime is the column for stageTimestamp in Azure's table AKSAuditAdmin. The
// other columns have the names of an event's members, with a capital letter.
const azureTime = "StageReceivedTime"

func (a *auditLog) readAzureRow(row map[string]jsontext.Value) error {
	// A query may return an object as a string. Other strings stand for a
	// missing object, such as "skipped-too-big-size-object".
	for _, name := range []string{"User", "ObjectRef", "ResponseStatus", "RequestObject", "ResponseObject"} {
		if row[name].Kind() == '"' {
			row[name] = jsontext.Value(textOf(row[name]))
		}
		if row[name].Kind() != '{' || !row[name].IsValid() {
			delete(row, name)
		}
	}
	row["stageTimestamp"] = row[azureTime]
	event, err := json.Marshal(row, json.Deterministic(true))
	if err != nil {
		return fmt.Errorf("it is not a row of AKSAuditAdmin: %w", err)
	}
	return a.readLine(event, listItem)
}
