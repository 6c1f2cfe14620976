/**
 * Access to the application's database, and the tracking of Spring's transactions. Not part of the
 * API.
 */
@NullMarked
package io.escrowmq.spring.internal.transactions;

import org.jspecify.annotations.NullMarked;
