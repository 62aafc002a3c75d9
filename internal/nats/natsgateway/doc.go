// Package natsgateway answers the requests of NATS clients, and applies journald's access control to them.
//
// NATS permissions restrict the subjects that a client publishes to, but
// neither the payload nor the reply subject. That is too little to protect the
// journal, so no identity is admitted to the NATS account that holds it. Each
// has an account of its own, which imports the gateway's subjects
// under a prefix that names the sender:
//
//	the client publishes to    journald.api
//	the gateway receives       journald.gateway.REALM.KEY.journald.api
//
// The NATS server adds the prefix, so a client can't forge it. [Senders] maps
// it back to an identity.
//
// The [Gateway] leaves the decision on each request to the service. Rights,
// limits and the sender recorded with an event are thus the same for both
// protocols.
package natsgateway
