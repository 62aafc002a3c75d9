// Package natsgateway serves NATS clients that have identities.
//
// NATS permissions cover neither the payload of a message nor its reply
// subject. So no client is in the journal's account. Each identity has its own
// account, which imports the gateway's subjects below a prefix that names the
// sender. The NATS server adds the prefix, so a client can't choose it.
//
// The [Gateway] passes each message to the handlers of the HTTP API. Rights,
// limits and the attribute principal are thus the same for both protocols.
package natsgateway
