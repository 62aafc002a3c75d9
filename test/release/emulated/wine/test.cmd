@rem test -w DIR, for the checks of the guides
@if not exist %2 exit 1
