/**
 * Serves the web console, whose static files come from the module {@code console}. The console is
 * an ordinary client of the REST API. Start with {@link io.escrowmq.server.console.ConsoleFilter}.
 */
@NullMarked
package io.escrowmq.server.console;

import org.jspecify.annotations.NullMarked;
