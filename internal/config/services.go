package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Services lets Kubernetes Services follow a leader by an annotation.
type Services struct {
	Enabled    bool           `json:"enabled"`
	Namespaces []string       `json:"namespaces"` // empty: all
	Allow      []ServicesRule `json:"allow"`
}

// ServicesRule lets the Services of a namespace follow further groups.
type ServicesRule struct {
	Namespace string   `json:"namespace"`
	Groups    []string `json:"groups"` // a name may end with *
}

// Allows reports whether the Services of a namespace may follow a group.
func (s *Services) Allows(namespace, group string) bool {
	matches := func(pattern string) bool {
		prefix, isPrefix := strings.CutSuffix(pattern, "*")
		return pattern == group || (isPrefix && strings.HasPrefix(group, prefix))
	}
	return group == namespace || slices.ContainsFunc(s.Allow, func(r ServicesRule) bool {
		return r.Namespace == namespace && slices.ContainsFunc(r.Groups, matches)
	})
}

var groupPattern = regexp.MustCompile(`^([\w.-]+\*?|\*)$`)

func (c *checker) services() {
	s := &c.e.Services
	for _, name := range s.Namespaces {
		c.require("services.namespaces", namespaceName.MatchString(name), fmt.Sprintf("has %q, which is no name of a namespace", name))
	}
	for i, rule := range s.Allow {
		key := fmt.Sprintf("services.allow[%d]", i)
		c.require(key+".namespace", namespaceName.MatchString(rule.Namespace), "is no name of a namespace")
		c.require(key+".groups", len(rule.Groups) > 0, "is empty; it has the groups that the namespace may follow")
		for _, pattern := range rule.Groups {
			c.require(key+".groups", groupPattern.MatchString(pattern), fmt.Sprintf("has %q; a group's name may only end with *", pattern))
		}
	}
}
