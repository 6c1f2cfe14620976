/**
 * The differences between databases, and connections to them. A {@code Driver} connects and determines the {@code Product}. A new database needs a {@code Dialect}. {@code SqlFailure} classifies errors for the store.
 */
@NullMarked
package io.escrowmq.storage.jdbc.database;

import org.jspecify.annotations.NullMarked;
