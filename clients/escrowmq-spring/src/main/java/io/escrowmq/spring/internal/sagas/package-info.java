/** Turns annotated methods into saga steps. Start at {@code StepMethods}. Not part of the API. */
@NullMarked
package io.escrowmq.spring.internal.sagas;

import org.jspecify.annotations.NullMarked;
