package client

import "time"

// SetStreamTimeout sets the time without data after which Follow
// reconnects.
func SetStreamTimeout(c Client, d time.Duration) {
	switch c := c.(type) {
	case *httpClient:
		c.streamTimeout = d
	case *natsClient:
		c.streamTimeout = d
	}
}
