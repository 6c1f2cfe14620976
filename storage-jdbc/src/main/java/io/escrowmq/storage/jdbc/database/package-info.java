/**
 * What databases do differently, and connections to them. A {@code Driver} connects and asks which {@code Product} answers;
 * {@code Dialect} is where a new database goes; {@code SqlFailure} says what an error means to the store.
 */
@NullMarked
package io.escrowmq.storage.jdbc.database;

import org.jspecify.annotations.NullMarked;
