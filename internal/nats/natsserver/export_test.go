package natsserver

import "github.com/nats-io/nats-server/v2/server"

func (s *Server) RaftNode(group string) server.RaftNode { return lookupRaftNode(s.server, group) }
