package io.escrowmq.broker.admin;

import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.NamedValues;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.jobs.JobAdmin;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.quotas.QuotaAdmin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The administrative services of a broker.
 *
 * @param statisticsSupplier supplies the counters and gauges, by name
 * @param ratesSupplier supplies the rates of the counters, by name
 * @param transactionAdmin transaction queries and manual decisions
 * @param messageAdmin queries about individual messages
 * @param sagaAdmin saga queries and operator actions
 * @param deviceAdmin device sessions
 * @param auditLog the changes made by operators
 * @param traffic the traffic of topics and groups
 * @param admin the services outside the SPI, which always use the internal queue numbers
 * @param retention the report on messages deleted before they were consumed
 * @param readiness supplies {@link #isReady}
 */
public record BrokerOperations(
    GroupDirectory groups,
    NamedValues values,
    Supplier<Map<String, Long>> statisticsSupplier,
    Supplier<Map<String, Rate>> ratesSupplier,
    TransactionDesk transactionAdmin,
    MessageDesk messageAdmin,
    SagaDesk sagaAdmin,
    StreamDesk streamAdmin,
    JobAdmin jobs,
    DeviceDesk deviceAdmin,
    QuotaAdmin quotas,
    AuditLog auditLog,
    Flow traffic,
    BrokerAdmin admin,
    RetentionReport retention,
    BooleanSupplier readiness,
    long startedAtMs)
    implements Operations {

  @Override
  public boolean isReady() {
    return readiness.getAsBoolean();
  }

  @Override
  public Map<String, Long> statistics() {
    return statisticsSupplier.get();
  }

  @Override
  public Map<String, Rate> rates() {
    return ratesSupplier.get();
  }
}
