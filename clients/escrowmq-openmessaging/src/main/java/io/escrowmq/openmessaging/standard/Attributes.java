package io.escrowmq.openmessaging.standard;

import io.openmessaging.KeyValue;
import io.openmessaging.OMS;
import io.openmessaging.interceptor.Context;

/**
 * What the two halves of an interceptor share.
 *
 * @param attributes one object for one message
 */
record Attributes(KeyValue attributes) implements Context {

  Attributes() {
    this(OMS.newKeyValue());
  }
}
