package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import io.escrowmq.spi.protocol.transactions.PullChecks;
import io.escrowmq.spi.protocol.transactions.TransactionContents;
import io.escrowmq.spi.protocol.transactions.TransactionContents.Part;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Checks one caller's permissions on transaction queries and manual decisions. These require an operator role and exclude denied topics.
 */
record CheckedDesk(BrokerServices broker, TransactionDesk desk, Access access)
    implements TransactionDesk {

  private static final String JOINT = JointServices.TOPIC;

  private void requireToLook() {
    access.requireRole(Role.LOOK, "see the register of transactions");
  }

  /**
   * A decision determines whether messages are published, so entries that deny reading or sending to their topics also apply.
   */
  private void requireToSettle(String handle) {
    access.requireRole(Role.SETTLE, "decide transactions by hand");
    if (access.isDeniedTopics()) {
      List<String> topics = topics().of(handle);
      access.refuse(access.messages(Access.READ).denial(JOINT, topics));
      access.refuse(access.messages(Access.PUB).denial(JOINT, topics));
    }
  }

  private TransactionTopics topics() {
    return new TransactionTopics(broker);
  }

  /**
   * Returns the elements whose topics are not denied.
   */
  private <T> List<T> allowed(List<T> all, Function<T, List<String>> topics) {
    if (!access.isDeniedTopics()) {
      return all;
    }
    MessageRights rights = access.messages(Access.READ);
    return access.allowed(all, it -> rights.denial(JOINT, topics.apply(it)));
  }

  @Override
  public Page list(Query query) {
    requireToLook();
    Page page = desk.list(query);
    return new Page(allowed(page.entries(), topics()::of), page.cursor());
  }

  @Override
  public Optional<Details> find(String handle) {
    requireToLook();
    Optional<Details> found = desk.find(handle);
    if (found.isPresent() && access.isDeniedTopics()) {
      List<String> topics = topics().of(found.get().entry());
      access.refuse(access.messages(Access.READ).denial(JOINT, topics));
    }
    return found;
  }

  @Override
  public Trail trail(TrailQuery query) {
    requireToLook();
    Trail trail = desk.trail(query);
    return new Trail(allowed(trail.events(), topics()::of), trail.complete(), trail.cursor());
  }

  @Override
  public Verdict decide(
      String handle, TransactionEntry.Decision decision, String operator, String reason) {
    requireToSettle(handle);
    return desk.decide(handle, decision, operator, reason);
  }

  @Override
  public boolean rearm(String handle, String operator, String reason) {
    requireToSettle(handle);
    return desk.rearm(handle, operator, reason);
  }

  @Override
  public boolean withdraw(String handle, String operator, String reason) {
    requireToSettle(handle);
    return desk.withdraw(handle, operator, reason);
  }

  @Override
  public TransactionContents contents() {
    TransactionContents contents = desk.contents();
    return (handle, from, limit) -> {
      requireToLook();
      return contents.of(handle, from, limit).stream().map(this::asReadable).toList();
    };
  }

  /**
   * Removes the message from the part if the caller could not read the message once it is visible.
   */
  private Part asReadable(Part part) {
    boolean readable = access.allows(new Need(Resource.topic(part.queue().topic()), Access.READ));
    return readable
        ? part
        : new Part(part.sequence(), part.queue(), part.deliverAtMs(), Optional.empty(), true);
  }

  @Override
  public PullChecks pullChecks() {
    return new CheckedPullChecks(desk, access);
  }

  @Override
  public CheckRulesDesk rules() {
    return new CheckedRules(desk.rules(), access);
  }

  @Override
  public List<Proposal> proposals() {
    requireToLook();
    return allowed(desk.proposals(), proposal -> topics().of(proposal.handle()));
  }
}
