package io.escrowmq.openmessaging.standard;

import io.openmessaging.KeyValue;
import io.openmessaging.OMS;
import io.openmessaging.interceptor.Context;

/**
 * The context that an interceptor's pre and post methods share.
 *
 * @param attributes a separate instance for each message
 */
record InterceptorContext(KeyValue attributes) implements Context {

  InterceptorContext() {
    this(OMS.newKeyValue());
  }
}
