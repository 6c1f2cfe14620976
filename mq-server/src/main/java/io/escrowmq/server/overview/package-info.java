/**
 * Computes the operator's overview from the broker's services: the lag of groups and its causes,
 * conditions that need attention, and the metrics of the last few minutes.
 *
 * <p>Start at {@link io.escrowmq.server.overview.BrokerInspection}. This package does not depend on
 * HTTP.
 *
 * <p>A new finding needs a {@code Finding.Code} with its severity and scope, a {@code FindingDraft}
 * in an {@code *Inspection}, and a row in {@code docs/operating/findings.md}. A finding about the
 * past has a {@code FindingOccurrence}, and is listed in {@code PastInspection}. {@code
 * ClusterFindings} merges the brokers' findings by id.
 */
@NullMarked
package io.escrowmq.server.overview;

import org.jspecify.annotations.NullMarked;
