/**
 * The command line: {@code java -jar mq-server.jar cli topic list}.
 *
 * <p>Start at {@link io.escrowmq.commandline.Cli}. Commands speak to a running server over its REST
 * API and know nothing else of it; {@code doctor} looks at the machine instead, and some work on
 * stores and settings without a server. Standard output is for data ({@code --json} for scripts),
 * standard error for talk, and the exit code says what happened: see {@link
 * io.escrowmq.commandline.ExitCode}.
 */
@NullMarked
package io.escrowmq.commandline;

import org.jspecify.annotations.NullMarked;
