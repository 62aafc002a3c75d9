package main

import _ "time/tzdata" // --at takes names of zones, and Windows and the image have none
