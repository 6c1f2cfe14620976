/**
 * The implementation of {@code io.escrowmq.spring}, which depends on none of these packages. {@code
 * template}, {@code listening}, {@code sagas} and {@code streams} have the beans. Not part of the
 * API.
 */
@NullMarked
package io.escrowmq.spring.internal;

import org.jspecify.annotations.NullMarked;
