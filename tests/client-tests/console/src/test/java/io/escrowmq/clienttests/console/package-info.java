/**
 * The console as an operator uses it: in a browser, on a server where some things went wrong. Start
 * with {@link io.escrowmq.clienttests.console.ConsoleIT}.
 */
package io.escrowmq.clienttests.console;
