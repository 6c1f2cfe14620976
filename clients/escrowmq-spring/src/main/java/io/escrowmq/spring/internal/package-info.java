/**
 * Not part of the API. The packages {@code sending}, {@code listening} and {@code sagas} depend on
 * the API, which depends on {@code client}, {@code messages} and {@code transactions}.
 */
@NullMarked
package io.escrowmq.spring.internal;

import org.jspecify.annotations.NullMarked;
