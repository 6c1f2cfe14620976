/**
 * The database layer of all libraries for applications: {@code Dialect}, {@code Sql}, and the
 * identity of a tenant's table in {@code TableLocator} and {@code DatabaseLogin}. Not part of the
 * API.
 */
@NullMarked
package io.escrowmq.tables.internal;

import org.jspecify.annotations.NullMarked;
