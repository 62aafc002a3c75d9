package api

// Changes is the value of the header Prefer with which a candidate asks for the changes of its
// standing, and the name of the events that have them. An older server ignores the header.
const Changes = "changes"
