package errtext

// Split undoes [errors.Join]: it returns the individual errors in err, and
// flattens nested joins. An error that is not a join is returned as the only
// element. Split(nil) is nil.
func Split(err error) []error {
	if err == nil {
		return nil
	}
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}

	var leaves []error
	for _, inner := range joined.Unwrap() {
		leaves = append(leaves, Split(inner)...)
	}
	return leaves
}
