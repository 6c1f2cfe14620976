package io.escrowmq.node;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreMembers;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records each membership change of a store in the audit log of shard 0. The record is written
 * after the members have agreed, because the change itself is not a write to the store.
 */
record AuditedStoreMembers(SharedStore store, ShardLeaseManager leaseManager, TimeSource time)
    implements StoreMembers {

  private static final Logger log = LoggerFactory.getLogger(AuditedStoreMembers.class);

  @Override
  public List<String> addresses() {
    return store.members().addresses();
  }

  @Override
  public Optional<Outsider> outsider() {
    return store.members().outsider();
  }

  @Override
  public List<Warning> warnings() {
    return store.members().warnings();
  }

  @Override
  public void add(String member) {
    change("member.add", member, members -> members.add(member));
  }

  @Override
  public void addStandby(String member) {
    change("member.add", member, members -> members.addStandby(member));
  }

  @Override
  public void remove(String member) {
    change("member.remove", member, members -> members.remove(member));
  }

  private void change(String action, String member, Consumer<StoreMembers> change) {
    StoreMembers members = store.members();
    OwnedShard first = leaseManager.owned(0);
    if (first == null && !members.addresses().isEmpty()) {
      throw StorageException.retriable(
          "this server no longer serves shard 0", "Try again in a few seconds.");
    }
    List<String> before = members.addresses();
    change.accept(members);
    if (first != null) {
      record(first, action, member, Map.of("members", before));
    }
  }

  private void record(OwnedShard first, String action, String member, Map<String, ?> before) {
    Map<String, ?> after = Map.of("members", store.members().addresses());
    try (Storage storage = store.open(first.lease())) {
      StoredAuditLog audit = new StoredAuditLog(storage, time, Long.hashCode(time.nanos()));
      Mutation record = audit.record(action, member, before, after);
      var _ = BrokerExceptions.await(storage.write(WriteBatch.of(record)));
    } catch (StorageException | BrokerException e) {
      Author author = Author.current();
      log.warn(
          "could not write the audit record for {} {} by {} from {}: {}",
          action,
          member,
          author.user(),
          author.from(),
          e.getMessage());
    }
  }
}
