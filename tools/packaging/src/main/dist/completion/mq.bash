# Completion of mq for bash. The script comes from the command itself, so it always matches the installed version.
eval "$(mq completion bash)"
