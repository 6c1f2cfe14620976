/**
 * A throw-away MariaDB or MySQL for tests. It uses the binaries installed on the machine, and
 * deletes its data when it stops. Start at {@link io.escrowmq.dev.mariadb.DevMariaDb} or {@link
 * DevMySql}, or at {@link io.escrowmq.dev.mariadb.DevGalera} for a cluster. Not part of the
 * product.
 */
@NullMarked
package io.escrowmq.dev.mariadb;

import org.jspecify.annotations.NullMarked;
