/**
 * An application that uses only the OpenMessaging API. Start at {@link
 * io.escrowmq.samples.openmessaging.TwoSteps}.
 */
@NullMarked
package io.escrowmq.samples.openmessaging;

import org.jspecify.annotations.NullMarked;
