package io.escrowmq.samples.travel;

/** The command of the step book-hotel. */
public record RoomOrder(String city) {}
