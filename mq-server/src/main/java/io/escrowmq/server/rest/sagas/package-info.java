/**
 * The routes with which operators view and control sagas. Start with {@link
 * io.escrowmq.server.rest.sagas.SagaController}.
 */
@NullMarked
package io.escrowmq.server.rest.sagas;

import org.jspecify.annotations.NullMarked;
