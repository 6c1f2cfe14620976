/**
 * Runs programs as their users would: an application and an operator's script that follow the
 * manual of the latest release, and the README's example. Start with {@code FrozenProgramsIT}.
 */
package io.escrowmq.frozen;
