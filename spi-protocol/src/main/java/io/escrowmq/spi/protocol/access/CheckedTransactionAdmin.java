package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk;
import io.escrowmq.spi.protocol.transactions.OrderingWaits;
import io.escrowmq.spi.protocol.transactions.PullChecks;
import io.escrowmq.spi.protocol.transactions.TransactionContents;
import io.escrowmq.spi.protocol.transactions.TransactionContents.Part;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.UndecidedCount;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Checks one caller's permissions on transaction queries and manual decisions. Both require an
 * operator role, and exclude transactions on topics that an ACL entry denies to the caller.
 */
record CheckedTransactionAdmin(
    BrokerServices broker, TransactionDesk admin, PermissionChecker permissionChecker)
    implements TransactionDesk {

  private void requireViewRole() {
    permissionChecker.requireRole(Role.LOOK, "view transactions");
  }

  /**
   * Requires the role SETTLE. A decision determines whether messages are published, so it is also
   * rejected if an ACL entry denies reading or sending to any of the transaction's topics.
   */
  private void requireToSettle(String handle) {
    permissionChecker.requireRole(Role.SETTLE, "decide transactions manually");
    if (permissionChecker.hasDeniedTopics()) {
      List<String> topics = topics().of(handle);
      permissionChecker.throwIfRejected(
          permissionChecker.messages(PermissionChecker.READ).denialOfTransaction(topics));
      permissionChecker.throwIfRejected(
          permissionChecker.messages(PermissionChecker.PUB).denialOfTransaction(topics));
    }
  }

  private TransactionTopicResolver topics() {
    return new TransactionTopicResolver(broker);
  }

  /** Returns the elements whose topics no ACL entry denies to the caller. */
  private <T> List<T> allowed(List<T> all, Function<T, List<String>> topics) {
    if (!permissionChecker.hasDeniedTopics()) {
      return all;
    }
    MessagePermissions permissions = permissionChecker.messages(PermissionChecker.READ);
    return permissionChecker.filterAllowed(
        all, it -> permissions.denialOfTransaction(topics.apply(it)));
  }

  @Override
  public Page list(Query query) {
    requireViewRole();
    Page page = admin.list(query);
    return new Page(allowed(page.entries(), topics()::of), page.cursor());
  }

  /** Multi-message transactions are counted whatever their topics, because the counts have none. */
  @Override
  public List<UndecidedCount> counts(TransactionEntry.State state) {
    requireViewRole();
    return allowed(
        admin.counts(state),
        it -> it.topic().equals(JointServices.TOPIC) ? List.of() : List.of(it.topic()));
  }

  @Override
  public Optional<Details> find(String handle) {
    requireViewRole();
    Optional<Details> found = admin.find(handle);
    if (found.isPresent() && permissionChecker.hasDeniedTopics()) {
      List<String> topics = topics().of(found.get().entry());
      permissionChecker.throwIfRejected(
          permissionChecker.messages(PermissionChecker.READ).denialOfTransaction(topics));
    }
    return found;
  }

  @Override
  public Trail trail(TrailQuery query) {
    requireViewRole();
    Trail trail = admin.trail(query);
    return new Trail(allowed(trail.events(), topics()::of), trail.complete(), trail.cursor());
  }

  @Override
  public Verdict decide(
      String handle, TransactionEntry.Decision decision, String operator, String reason) {
    requireToSettle(handle);
    return admin.decide(handle, decision, operator, reason);
  }

  @Override
  public boolean rearm(String handle, String operator, String reason) {
    requireToSettle(handle);
    return admin.rearm(handle, operator, reason);
  }

  @Override
  public boolean withdraw(String handle, String operator, String reason) {
    requireToSettle(handle);
    return admin.withdraw(handle, operator, reason);
  }

  @Override
  public TransactionContents contents() {
    TransactionContents contents = admin.contents();
    return (handle, from, limit) -> {
      requireViewRole();
      return contents.of(handle, from, limit).stream().map(this::asReadable).toList();
    };
  }

  /**
   * Hides the contents of one message of a transaction unless the caller may read the message's
   * topic.
   */
  private Part asReadable(Part part) {
    boolean readable =
        permissionChecker.allows(
            new Need(Resource.topic(part.queue().topic()), PermissionChecker.READ));
    return readable
        ? new Part(
            part.sequence(),
            part.queue(),
            part.deliverAtMs(),
            part.message().map(permissionChecker.bodies()::show),
            part.hidden())
        : new Part(part.sequence(), part.queue(), part.deliverAtMs(), Optional.empty(), true);
  }

  @Override
  public OrderingWaits orderingWaits() {
    OrderingWaits waits = admin.orderingWaits();
    return new OrderingWaits() {
      @Override
      public List<Blocker> blockers() {
        requireViewRole();
        return visible(waits.blockers());
      }

      @Override
      public Optional<Blocker> blockerOf(String handle) {
        requireViewRole();
        return visible(waits.blockerOf(handle).stream().toList()).stream().findFirst();
      }

      private List<Blocker> visible(List<Blocker> blockers) {
        return allowed(blockers, blocker -> topics().of(blocker.handle()));
      }
    };
  }

  @Override
  public PullChecks pullChecks() {
    return new CheckedPullChecks(broker, admin, permissionChecker);
  }

  @Override
  public CheckRulesDesk rules() {
    return new CheckedCheckBackRules(admin.rules(), permissionChecker);
  }

  @Override
  public List<Proposal> proposals() {
    requireViewRole();
    return allowed(admin.proposals(), proposal -> topics().of(proposal.handle()));
  }
}
