package io.escrowmq.broker.admin;

import io.escrowmq.broker.history.MetricHistory;
import io.escrowmq.broker.letters.DeadLetterChanges;
import io.escrowmq.broker.operating.GroupAdmin;

/** The broker's own admin services, which check no permissions. */
public record UncheckedBrokerAdmin(
    GroupAdmin groups, MetricHistory history, DeadLetterChanges deadLetters, CatalogAdmin catalog)
    implements BrokerAdmin {}
