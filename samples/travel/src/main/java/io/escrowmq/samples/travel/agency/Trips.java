package io.escrowmq.samples.travel.agency;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.Sagas;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** The agency's trip records. A trip is BOOKING until its saga has ended. */
@Service
public class Trips {
  private final JdbcClient database;
  private final Sagas sagas;
  private final Saga<Trip> travel;

  Trips(JdbcClient database, Sagas sagas, Saga<Trip> travel) {
    this.database = database;
    this.sagas = sagas;
    this.travel = travel;
  }

  @Transactional
  public void book(Trip trip) {
    database.sql("insert into trip (id, state) values (?, 'BOOKING')").params(trip.id()).update();
    sagas.start(travel, trip.id(), trip);
  }

  @EscrowListener(topic = "travel-ended", group = "trips")
  void ended(SagaEnd end) {
    database
        .sql("update trip set state = ?, reason = ? where id = ?")
        .params(end.complete() ? "BOOKED" : "REFUSED", end.reason(), end.key())
        .update();
  }
}
