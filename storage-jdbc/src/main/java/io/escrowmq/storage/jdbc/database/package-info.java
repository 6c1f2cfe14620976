/**
 * The differences between databases, and connections to them. A {@code DatabaseDriver} connects and
 * determines the {@code DatabaseProduct}. A new database needs a {@code SqlDialect}. {@code
 * SqlFailure} classifies errors for the store.
 */
@NullMarked
package io.escrowmq.storage.jdbc.database;

import org.jspecify.annotations.NullMarked;
