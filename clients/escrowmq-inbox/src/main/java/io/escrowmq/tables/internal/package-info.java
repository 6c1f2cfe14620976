/**
 * The database layer of all libraries for applications: {@code Dialect}, {@code Sql}, and the
 * identity of a tenant's table in {@code TableLocator} and {@code DatabaseLogin}. Not part of the
 * API.
 *
 * <p>No statement or connection may change a session of the application's database: use {@code
 * PostgresSessions} and {@code PooledConnections}, or {@code PrimaryConnector.ofApplication} in the
 * server, and add the code to {@code GuestConnectionContract}. {@code TableOwner} decides which
 * cluster may take a table.
 */
@NullMarked
package io.escrowmq.tables.internal;

import org.jspecify.annotations.NullMarked;
