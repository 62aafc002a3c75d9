// Package access authenticates, authorizes and rate-limits requests.
//
// An [Authenticator] verifies one kind of credentials: static bearer tokens,
// client certificates or, in package jwtauth, signed tokens. The result is an
// [Identity] with a name such as token:alice.
//
// A [Rule] gives a [Role] to identities, optionally for some groups and
// components only. Rules only add rights: a request is refused unless one of
// them allows it.
//
// A [Limit] caps the load of an identity, and a [Limiter] enforces it.
// [Control] bundles the authenticators, rules and limits of a server.
package access
