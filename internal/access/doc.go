// Package access verifies the senders of requests, and decides on their rights.
//
// An [Authenticator] verifies one kind of credentials: bearer tokens, client
// certificates, service accounts of Kubernetes, or ID tokens of OpenID Connect.
// The result is an [Identity].
//
// [Rule] gives a [Role] to identities, for some groups and components. Without
// a rule that allows it, a request is refused.
package access
