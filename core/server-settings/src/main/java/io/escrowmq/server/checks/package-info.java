/**
 * Ways to resolve transactions without a connected producer: calling a service of the producer
 * group over HTTP, or reading the journal table in the group's database.
 *
 * <p>Start at {@link io.escrowmq.server.checks.ChecksFile}.
 */
@NullMarked
package io.escrowmq.server.checks;

import org.jspecify.annotations.NullMarked;
