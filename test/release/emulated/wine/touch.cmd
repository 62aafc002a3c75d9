@rem touch FILE, for the hooks of the guides
@echo.>%1
