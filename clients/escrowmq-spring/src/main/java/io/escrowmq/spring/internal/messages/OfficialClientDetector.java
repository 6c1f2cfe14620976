package io.escrowmq.spring.internal.messages;

import org.springframework.util.ClassUtils;

/** Detects whether the application includes the official client, whose types some listeners use. */
public final class OfficialClientDetector {

  /** Code that uses the official client's classes runs only if this is true. */
  public static final boolean IS_PRESENT =
      ClassUtils.isPresent(
          "org.apache.rocketmq.common.message.MessageDecoder",
          OfficialClientDetector.class.getClassLoader());

  private OfficialClientDetector() {}
}
