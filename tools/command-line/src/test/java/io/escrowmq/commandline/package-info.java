/**
 * Tests of what commands are made of. Those that run commands are in {@code mq-server-tests}, on
 * the class path of the program that operators run.
 */
@NullMarked
package io.escrowmq.commandline;

import org.jspecify.annotations.NullMarked;
