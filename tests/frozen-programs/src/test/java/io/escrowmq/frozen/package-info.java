/**
 * Runs programs as their users would: the application and the operator's script that were frozen
 * for each release, and the README's example. Start with {@code FrozenProgramsIT}.
 */
package io.escrowmq.frozen;
