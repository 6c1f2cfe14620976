package io.escrowmq.broker.filter;

import io.escrowmq.spi.storage.Message;
import java.util.function.Consumer;

/** Reports each message that another filter rejects. */
public record ObservedFilter(MessageFilter filter, Consumer<Message> onRejected)
    implements MessageFilter {

  @Override
  public boolean matchesAll() {
    return filter.matchesAll();
  }

  @Override
  public boolean matches(Message message) {
    boolean matches = filter.matches(message);
    if (!matches) {
      onRejected.accept(message);
    }
    return matches;
  }
}
