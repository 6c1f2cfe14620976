package io.escrowmq.samples.travel;

/** The command of book-hotel. */
public record RoomOrder(String city) {}
