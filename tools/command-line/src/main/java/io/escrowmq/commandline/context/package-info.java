/**
 * Saved contexts: named servers with the options and the user for each. Start at {@link
 * io.escrowmq.commandline.context.ContextFile}.
 */
@NullMarked
package io.escrowmq.commandline.context;

import org.jspecify.annotations.NullMarked;
