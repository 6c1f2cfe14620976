/**
 * The command line: {@code java -jar mq-server.jar cli topic list}.
 *
 * <p>Start at {@link io.escrowmq.commandline.Cli}. Commands use only the REST API of a running
 * server; {@code doctor} also inspects the machine, and some commands work on stores and settings
 * without a server. Standard output carries data ({@code --json} for scripts), standard error
 * carries diagnostics, and the exit code gives the result; see {@link
 * io.escrowmq.commandline.common.ExitCode}.
 */
@NullMarked
package io.escrowmq.commandline;

import org.jspecify.annotations.NullMarked;
