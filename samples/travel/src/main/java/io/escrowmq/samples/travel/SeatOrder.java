package io.escrowmq.samples.travel;

/** The command of the step book-flight. */
public record SeatOrder(String flight) {}
