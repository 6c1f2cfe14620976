/**
 * Tests of files: what a browser gets is read here, not run. How the pages work is tested in {@code
 * tests/client-tests/console}. Start with {@link io.escrowmq.console.ConsoleSource}.
 */
package io.escrowmq.console;
