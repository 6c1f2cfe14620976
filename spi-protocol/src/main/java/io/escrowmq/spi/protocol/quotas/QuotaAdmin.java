package io.escrowmq.spi.protocol.quotas;

import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.Map;

/**
 * The quotas of one broker. A change is durable, audited and in force on return. Blocking and
 * thread-safe.
 */
@Internal
public interface QuotaAdmin {

  /**
   * Returns the configured quotas: users before topics, and within each type the default quota
   * first.
   */
  Map<QuotaEntity, QuotaLimits> list();

  /** Returns the use of the limits of all recently active users and topics. Served from memory. */
  List<QuotaUsage> usage();

  /**
   * Replaces the limits of an entity, which need not exist yet.
   *
   * @throws io.escrowmq.spi.protocol.BrokerException if the broker could not enforce the limits
   */
  void put(QuotaEntity entity, QuotaLimits limits);

  /** Removes the limits of an entity, and returns whether the entity had limits. */
  boolean remove(QuotaEntity entity);

  /** Throws the exception that {@link #put} would throw. Changes nothing. */
  default void validate(QuotaEntity entity, QuotaLimits limits) {}
}
