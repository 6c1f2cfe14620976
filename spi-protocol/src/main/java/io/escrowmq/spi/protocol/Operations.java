package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.jobs.JobAdmin;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.quotas.QuotaAdmin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import java.util.Map;

/**
 * The monitoring and administration services for operators and their tools. Blocking and
 * thread-safe.
 */
public interface Operations {

  /** Consumer and producer groups. */
  GroupDirectory groups();

  /** Returns the key-value store for admin tools. */
  NamedValues values();

  /**
   * Returns gauges and counters by name (kebab-case, unit last). Reads the store, and omits the
   * values that the store does not provide. {@link BrokerStatistics} has names to look up.
   */
  Map<String, Long> statistics();

  /** Returns the rates of the counters in {@link #statistics()}, by name. Served from memory. */
  Map<String, Rate> rates();

  /**
   * Per-second rates over the last 10 s, minute and 10 minutes, or since startup if that is
   * shorter.
   */
  record Rate(double tenSeconds, double minute, double tenMinutes) {}

  /** Returns the admin service for transaction queries and manual decisions. */
  TransactionDesk transactionAdmin();

  /** Returns the admin service for message histories, delayed messages and dead letters. */
  default MessageDesk messageAdmin() {
    throw new UnsupportedOperationException("this server does not trace single messages");
  }

  /** Returns the admin service for sagas. */
  default SagaDesk sagaAdmin() {
    throw new UnsupportedOperationException("this server does not support sagas");
  }

  /** Returns the admin service for stream applications. */
  default StreamDesk streamAdmin() {
    throw new UnsupportedOperationException("this server does not support stream applications");
  }

  /** The stored SQL jobs. */
  default JobAdmin jobs() {
    throw new UnsupportedOperationException("this server does not support SQL jobs");
  }

  /** Returns the admin service for device sessions and retained messages. */
  default DeviceDesk deviceAdmin() {
    throw new UnsupportedOperationException("this server does not support device sessions");
  }

  /** Quota administration. */
  default QuotaAdmin quotas() {
    throw new UnsupportedOperationException("this server does not support quotas");
  }

  /** The record of changes made by operators. */
  AuditLog auditLog();

  /** Returns the traffic statistics of topics and groups, which are served from memory. */
  Flow traffic();

  /**
   * Returns the report on messages that retention has deleted, or will delete, before a group has
   * consumed them.
   */
  default RetentionReport retention() {
    return RetentionReport.UNKNOWN;
  }

  /**
   * Returns whether clients should be sent to this broker: false while its store is unreachable or
   * has failed. A full store counts as ready, because consumers must still be able to connect and
   * read. Never blocks, and needs no permission.
   */
  default boolean isReady() {
    return true;
  }

  /** Returns the time at which the broker started serving, in milliseconds since the epoch. */
  long startedAtMs();
}
