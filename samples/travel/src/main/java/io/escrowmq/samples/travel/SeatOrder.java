package io.escrowmq.samples.travel;

/** The command of book-flight. */
public record SeatOrder(String flight) {}
