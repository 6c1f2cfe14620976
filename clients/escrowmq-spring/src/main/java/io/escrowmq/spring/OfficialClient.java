package io.escrowmq.spring;

import org.springframework.util.ClassUtils;

/** Whether the application has brought the official client, whose types some listeners take. */
final class OfficialClient {

  /** Code that uses its classes runs only if this is true. */
  static final boolean IS_THERE =
      ClassUtils.isPresent(
          "org.apache.rocketmq.common.message.MessageDecoder",
          OfficialClient.class.getClassLoader());

  private OfficialClient() {}
}
