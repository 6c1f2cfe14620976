package io.escrowmq.broker.recovery;

/**
 * A period whose lost messages can be neither repaired nor listed.
 *
 * @param subject the affected outbox, group or other party
 * @param fromMs the start in milliseconds since the epoch; 0 if unknown
 * @param reason the cause and the remedy, without the content of any message
 */
public record UnrepairedPeriod(String subject, long fromMs, long toMs, String reason) {}
