/**
 * The routes by which operators see and steer sagas. Start with {@link
 * io.escrowmq.server.rest.sagas.SagaController}.
 */
@NullMarked
package io.escrowmq.server.rest.sagas;

import org.jspecify.annotations.NullMarked;
