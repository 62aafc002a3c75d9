package verify

// Place is the old name of [SubjectAndTime].
//
// Deprecated: use [SubjectAndTime].
const Place = SubjectAndTime
