package io.escrowmq.broker.operating;

import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.NamedValues;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The operators' side of a broker.
 *
 * @param figures gathers the statistics
 * @param speeds gathers the rates
 * @param transactionDesk what is known about them, and decisions by hand
 * @param messageDesk where single messages are
 * @param sagaDesk sagas, and wishes about them
 * @param deviceDesk sessions of devices
 * @param auditLog what operators changed
 * @param flow what topics and groups had
 * @param retention what went unread
 */
public record BrokerOperations(
    GroupDirectory groups,
    NamedValues values,
    Supplier<Map<String, Long>> figures,
    Supplier<Map<String, Rate>> speeds,
    TransactionDesk transactionDesk,
    MessageDesk messageDesk,
    SagaDesk sagaDesk,
    StreamDesk streamDesk,
    DeviceDesk deviceDesk,
    AuditLog auditLog,
    Flow flow,
    RetentionReport retention,
    long startedAtMs)
    implements Operations {

  @Override
  public Map<String, Long> statistics() {
    return figures.get();
  }

  @Override
  public Map<String, Rate> rates() {
    return speeds.get();
  }
}
