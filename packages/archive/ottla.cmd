@echo off
rem Runs ottla with the Node.js in runtime\.
setlocal DisableDelayedExpansion
rem These options are meant for the user's own programs. `ottla exec` gives them back to its command.
if defined NODE_OPTIONS set "OTTLA_EXEC_NODE_OPTIONS=%NODE_OPTIONS%"
set "NODE_OPTIONS="
"%~dp0runtime\node.exe" "%~dp0dist\ottla.js" %*
exit /b %ERRORLEVEL%
