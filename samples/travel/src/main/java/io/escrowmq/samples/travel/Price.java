package io.escrowmq.samples.travel;

/** The reply of the airline and of the hotel. */
public record Price(long cents) {}
