package io.escrowmq.broker.filter;

import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.function.Supplier;

/**
 * The filter of a consumer that shares its group's position with other members.
 *
 * @param ofGroup returns the filters that the group uses for the topic at the time of the call
 */
public record MemberFilter(MessageFilter own, Supplier<List<MessageFilter>> ofGroup)
    implements MessageFilter {

  @Override
  public boolean matchesAll() {
    return own.matchesAll();
  }

  @Override
  public boolean matches(Message message) {
    return evaluate(own, message) == TruthValue.TRUE;
  }

  @Override
  public Verdict verdictOn(Message message) {
    TruthValue mine = evaluate(own, message);
    if (mine == TruthValue.TRUE) {
      return Verdict.DELIVER;
    }
    boolean unreadable = mine == TruthValue.FAILED;
    for (MessageFilter other : ofGroup.get()) {
      TruthValue theirs = isOwn(other) ? mine : evaluate(other, message);
      if (theirs == TruthValue.TRUE) {
        return Verdict.LEAVE;
      }
      unreadable |= theirs == TruthValue.FAILED;
    }
    return unreadable ? Verdict.UNREADABLE : Verdict.SKIP;
  }

  @Override
  public boolean isInMixedGroup() {
    List<MessageFilter> all = ofGroup.get();
    return all.size() > 1 || (all.size() == 1 && !isOwn(all.getFirst()));
  }

  /** The members of a group share one instance of each filter. */
  @SuppressWarnings("ReferenceEquality")
  private boolean isOwn(MessageFilter filter) {
    return filter == own;
  }

  private static TruthValue evaluate(MessageFilter filter, Message message) {
    return filter instanceof PropertyFilter properties
        ? properties.evaluate(message.propertiesText())
        : TruthValue.of(filter.matches(message));
  }
}
