package io.escrowmq.samples.travel.agency;

/** What a customer wants. */
public record Trip(String id, String flight, String city, String card) {}
