package io.escrowmq.broker;

import io.escrowmq.broker.catalog.PlacedTopic;
import io.escrowmq.broker.imports.MessageImporter;
import io.escrowmq.broker.lookup.CancellationLog;
import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.sending.DelayHistoryTable;
import io.escrowmq.broker.sending.DelayedMessageCanceller;
import io.escrowmq.broker.sending.DelayedMessageWriter;
import io.escrowmq.broker.sending.IdempotentMessageWriter;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.MultiMessageTxService;
import io.escrowmq.broker.sending.RecordBatchSender;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.broker.sending.ReplyForwarder;
import io.escrowmq.broker.sending.RoutedKeyLookup;
import io.escrowmq.broker.sending.SendBackDeduplicator;
import io.escrowmq.broker.sending.SendDeduplicator;
import io.escrowmq.broker.sending.SendService;
import io.escrowmq.broker.sending.SenderDelays;
import io.escrowmq.broker.sending.SingleMessageSender;
import io.escrowmq.broker.sending.TransactionService;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.util.function.Supplier;

/** Creates and wires the components that admit and store messages. */
public final class SendComponents {

  final SendRequestEncoder encoder;
  public final MessageAdmission admission;
  public final MessageWriter messageWriter;
  final DelayedMessageCanceller canceller;
  final IdempotentMessageWriter keyed;
  final RedeliveryService redelivery;
  final SingleMessageSender singles;
  final SendService service;
  public final SenderDelays senderDelays;
  public final DelayHistoryTable delayHistories;
  private final BrokerCore core;

  SendComponents(BrokerCore core, Supplier<BrokerIdentity> identity) {
    this.core = core;
    encoder = new SendRequestEncoder(identity);
    admission = newAdmission(core.idGenerator());
    messageWriter =
        new MessageWriter(
            core.storage(), core.admissionControl(), core.counters().flow.acknowledged());
    DelayedMessageWriter delayed =
        new DelayedMessageWriter(messageWriter, core.idGenerator(), core.counters());
    redelivery =
        new RedeliveryService(
            core.runtime(),
            core.topicManager(),
            core.registry().table(),
            messageWriter,
            encoder,
            delayed,
            new SendBackDeduplicator(core.runtime().time()),
            DeliveryTimes.by(core.settings()),
            core.counters(),
            core.failed()::isCancelled,
            core.offsets());
    canceller =
        new DelayedMessageCanceller(
            messageWriter,
            core.runtime().workers(),
            core.audit(),
            core.counters(),
            (held, detail) -> CancellationLog.rowsOf(held, detail, core.runtime().time().nowMs()));
    keyed =
        new IdempotentMessageWriter(
            admission,
            core.topicManager().layouts().keyHandover(),
            core.runtime(),
            messageWriter,
            delayed,
            core.counters());
    TransactionService transactions =
        new TransactionService(
            core.coordinator(),
            core.admissionControl(),
            core.checks(),
            core.counters().flow.acknowledged());
    singles = newSingleSender(delayed, transactions);
    service = newService(transactions);
    senderDelays =
        new SenderDelays(
            core.runtime().time(),
            core.settings().streams().senderWait(),
            core.settings().disposable());
    delayHistories = new DelayHistoryTable(core.storage(), core.runtime().time(), senderDelays);
  }

  private SingleMessageSender newSingleSender(
      DelayedMessageWriter delayed, TransactionService transactions) {
    return new SingleMessageSender(
        core.settings(),
        core.admissionControl(),
        core.topicManager(),
        admission,
        messageWriter,
        core.idGenerator(),
        delayed,
        canceller,
        transactions,
        redelivery,
        core.audit(),
        core.counters());
  }

  private SendService newService(TransactionService transactions) {
    SendDeduplicator deduplicator =
        new SendDeduplicator(core.storage(), core.runtime(), core.idGenerator(), core.counters());
    ReplyForwarder replies =
        new ReplyForwarder(
            core.registry().clients(), encoder, core.runtime().time(), core.authority());
    return new SendService(
        singles,
        new RecordBatchSender(
            core.admissionControl(),
            core.topicManager(),
            admission,
            messageWriter,
            deduplicator,
            core.counters(),
            core.settings().limits().maxMessageBytes()),
        multiMessage(core, admission),
        admission,
        core.admissionControl(),
        canceller,
        keyed,
        deduplicator,
        transactions,
        redelivery,
        replies,
        core.audit());
  }

  MessageImporter newImporter() {
    return new MessageImporter(
        core.topicManager(),
        core.offsets(),
        core.coordinator(),
        messageWriter,
        encoder,
        core.audit());
  }

  MessageAdmission newAdmission(IdGenerator idGenerator) {
    return new MessageAdmission(
        core.settings(),
        core.admissionControl(),
        core.topicManager(),
        idGenerator,
        encoder,
        core.runtime().time());
  }

  private static MultiMessageTxService multiMessage(BrokerCore core, MessageAdmission admission) {
    RoutedKeyLookup routedKeys =
        new RoutedKeyLookup(
            core.runtime().peers(),
            core.runtime().workers(),
            () -> core.catalog().image().topic(SagaDesk.TOPIC).map(PlacedTopic::layout));
    return new MultiMessageTxService(
        core.coordinator().multiMessage(),
        admission,
        core.admissionControl(),
        core.counters(),
        routedKeys);
  }
}
