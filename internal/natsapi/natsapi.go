// Package natsapi carries requests of the HTTP API over NATS. It has the
// protocol and the client; package natsgateway is the server.
//
// A request is one message to [Subject]. The reply has the status, the headers
// and the first part of the body. The client requests each further part, so a
// slow client slows down its stream, and a lost part is an error.
package natsapi

const (
	// Subject receives the requests.
	Subject = "journald.api"

	// BodyPrefix begins the subjects for the further parts of a response.
	BodyPrefix = "journald.body."

	// GatewayMetadata is a key in the metadata of a stream. It is set if
	// the gateway has answered in place of JetStream.
	GatewayMetadata = "journald-gateway"
)

// Headers of the protocol. All others are those of HTTP.
const (
	RequestHeader = "Journald-Request" // method and path: GET /v1/groups
	StatusHeader  = "Journald-Status"  // HTTP status code
	NextHeader    = "Journald-Next"    // subject for the next part, if any
	CloseHeader   = "Journald-Close"   // the client wants no more parts
	ErrorHeader   = "Journald-Error"   // reason why the body is incomplete
)
