package io.escrowmq.openmessaging.standard;

import io.openmessaging.KeyValue;
import io.openmessaging.OMS;
import io.openmessaging.interceptor.Context;

/**
 * The context that an interceptor's pre and post methods share.
 * @param attributes a separate instance for each message
 */
record Attributes(KeyValue attributes) implements Context {

  Attributes() {
    this(OMS.newKeyValue());
  }
}
