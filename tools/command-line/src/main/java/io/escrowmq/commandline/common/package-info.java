/**
 * The parts that all commands share: exit codes, errors, prompts and the base class of command
 * groups. Start at {@link io.escrowmq.commandline.common.CliException}.
 */
@NullMarked
package io.escrowmq.commandline.common;

import org.jspecify.annotations.NullMarked;
