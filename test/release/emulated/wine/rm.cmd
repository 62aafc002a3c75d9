@rem rm -f FILE, for the hooks of the guides
@if exist %2 del %2
