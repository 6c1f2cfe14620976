/**
 * Code that the engines on a database share, without any database API. This package has the common
 * parts of reads; start with {@code CachingLog}.
 */
@NullMarked
package io.escrowmq.database.store;

import org.jspecify.annotations.NullMarked;
