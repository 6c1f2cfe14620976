package io.escrowmq.broker.history;

/**
 * A finding of the overview, as the history stores it.
 *
 * @param urgent whether an operator must act
 * @param subject the affected topic, group or other subject; empty for the whole server
 * @param usesTopics whether the subject uses topics that its name does not reveal, as an SQL job
 *     does. Such a finding is hidden from every user to whom a topic is denied
 * @param count the number of affected items; 0 if the finding has no count
 * @param text a description without data of messages; may be empty
 * @param page the console page with the details
 */
public record ObservedFinding(
    String code,
    boolean urgent,
    String subject,
    boolean usesTopics,
    long count,
    String text,
    String page) {}
