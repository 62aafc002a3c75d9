package search

import (
	"time"
)

const second = time.Second

// act is a scripted step, which follows the one before it after a pause.
type act struct {
	pause time.Duration
	text  string
	do    func(*world)
}

func starts(pause time.Duration, name string) act {
	return act{pause, name + " starts", func(w *world) { w.startReplica(w.node(name)) }}
}

func startsCutOff(pause time.Duration, name string) act {
	return act{pause, name + " starts", func(w *world) {
		w.startReplica(w.node(name))
		w.node(name).replica.isCutOff = true
	}}
}

// startsOn starts another version of the service.
func startsOn(pause time.Duration, name, routeName string) act {
	return act{pause, name + " starts with the route " + routeName, func(w *world) {
		w.node(name).route = new(routeNamed(routeName))
		w.startReplica(w.node(name))
	}}
}

func startsFor(pause time.Duration, name, component string) act {
	return act{pause, name + " starts for " + component, func(w *world) {
		w.node(name).locks = []*lock{w.lock(component)}
		w.startReplica(w.node(name))
	}}
}

// with makes an act of a replica, which a fault may have killed or frozen.
func with(pause time.Duration, name, does string, do func(*replica)) act {
	return act{pause, name + " " + does, func(w *world) {
		if r := w.node(name).replica; r.isUp() && !r.isHung {
			w.post(&r.process, func() { do(r) })
		}
	}}
}

func stops(pause time.Duration, name string) act {
	return with(pause, name, "shuts down", (*replica).stop)
}

func crashes(pause time.Duration, name string) act {
	return with(pause, name, "crashes", (*replica).kill)
}

func losesLink(pause time.Duration, name string) act {
	return with(pause, name, "loses its link to journald", func(r *replica) { r.isCutOff = true })
}

func regainsLink(pause time.Duration, name string) act {
	return act{pause, name + " can reach journald again", func(w *world) { w.node(name).replica.isCutOff = false }}
}

func sickens(pause time.Duration, name string) act {
	return act{pause, "The disk of " + name + " fills up", func(w *world) { w.sicken(w.node(name), true) }}
}

func recovers(pause time.Duration, name string) act {
	return act{pause, "The disk of " + name + " is cleared", func(w *world) { w.sicken(w.node(name), false) }}
}

func isForgotten(pause time.Duration, component string) act {
	return act{pause, "An operator runs forget " + component, func(w *world) { w.forget(w.lock(component)) }}
}

func isErased(pause time.Duration) act {
	return act{pause, "Somebody erases the entries of the target", (*world).erase}
}

// suffers makes a fault part of the story, so that a schedule can have further ones.
func suffers(pause time.Duration, text string, kind faultKind) act {
	return act{pause, text, func(w *world) { kind(w)[0].inject(nil) }}
}

// passes is an occasion for faults after a quiet time.
func passes(pause time.Duration) act { return act{pause, "Nothing happens", func(*world) {}} }

func isExcluded(pause time.Duration, name string) act {
	return act{pause, "An operator excludes " + name, func(w *world) { w.exclude(w.node(name)) }}
}

// handsOver ends a term in the usual way of each election.
func handsOver(pause time.Duration, name string) act {
	return with(pause, name, "hands over", func(r *replica) {
		if r.route.isManaged {
			r.stop()
		} else {
			r.letGo(r.world.locks[0])
		}
	})
}
