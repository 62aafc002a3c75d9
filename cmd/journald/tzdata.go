package main

// Flags such as --at accept time zone names. Windows and the container image
// have no time zone database, so one is embedded in the program.
import _ "time/tzdata"
