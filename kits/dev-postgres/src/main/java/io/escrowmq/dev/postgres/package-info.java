/**
 * A throw-away PostgreSQL for demos and tests. Its binaries are Maven dependencies, and its data is
 * deleted when it stops. Start at {@link io.escrowmq.dev.postgres.DevPostgres}. Not part of the
 * product.
 */
@NullMarked
package io.escrowmq.dev.postgres;

import org.jspecify.annotations.NullMarked;
