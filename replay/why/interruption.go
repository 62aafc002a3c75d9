package why

// addInterruption states that the facts after it may be outdated, if the
// component's election is not observed.
func (r *answerBuilder) addInterruption() {
	if since := r.group.UnobservedSince(r.component); !since.IsZero() {
		r.addPoint("leader", nil, "The leader is unknown: the election has not been observed since %s. The last known state follows.",
			formatTime(since))
	}
}
