package io.escrowmq.broker.filter;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Message;

/** Selects messages by their device path. */
record PathFilter(String filter) implements MessageFilter {

  /** Compiles a path filter, or rejects it if it is invalid. */
  static PathFilter of(String filter) {
    try {
      DevicePaths.checkFilter(filter);
    } catch (BrokerException e) {
      throw new BrokerException(ErrorCode.FILTER_INVALID, "" + e.getMessage(), e.remedy(), e);
    }
    return new PathFilter(filter);
  }

  @Override
  public boolean matchesAll() {
    return false;
  }

  @Override
  public boolean matches(Message message) {
    return DevicePaths.pathOf(message).filter(it -> DevicePaths.matches(filter, it)).isPresent();
  }
}
