package io.escrowmq.samples.travel.agency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.samples.travel.Payment;
import io.escrowmq.samples.travel.Price;
import io.escrowmq.samples.travel.RoomOrder;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.test.EscrowTest;
import io.escrowmq.test.TestClock;
import io.escrowmq.test.TestSteps;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;

/** Tests the agency alone, with stubs for the other services. */
@EscrowTest
@SpringBootTest(
    properties = {"spring.config.name=agency", "spring.datasource.url=jdbc:h2:mem:agency"})
@Tag("campaign")
class TripsIT {
  @Autowired Trips trips;

  @TestConfiguration
  static class Visas {
    @SagaStep(value = "check-visa", undo = SagaStep.Undoing.NOTHING)
    void check(Trip trip) {}
  }

  @Test
  void aStepOfTheApplicationIsNotPlayed(TestSteps steps) {
    assertThatThrownBy(() -> steps.on("check-visa"))
        .hasMessageContaining("served by this application");
  }

  @Test
  void aFullHotelGivesTheSeatBack(TestSteps steps) {
    steps.on("book-flight").answer(new Price(19_900));
    steps.on("book-hotel").refuse("full");

    trips.book(new Trip("t-1", "EM7", "Oslo", "gold"));

    steps.saga("travel", "t-1").endsUndone("book-flight");
  }

  @Test
  void thePaymentIsForFlightAndHotel(TestSteps steps) {
    steps.on("book-flight").answer(new Price(19_900));
    steps.on("book-hotel").answer(new Price(12_000));
    steps.on("take-payment").answer(null);

    trips.book(new Trip("t-2", "EM7", "Oslo", "gold"));

    steps.saga("travel", "t-2").endsComplete();
    assertThat(steps.saga("travel", "t-2").command("take-payment", Payment.class))
        .isEqualTo(new Payment("gold", 31_900));
    assertThatThrownBy(() -> steps.saga("travel", "t-2").endsUndone())
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void aSilentHotelIsUndoneAfterItsTimeLimit(TestSteps steps, TestClock clock) {
    steps.on("book-flight").answer(new Price(19_900));
    steps.on("book-hotel").fail("down");
    trips.book(new Trip("t-3", "EM7", "Oslo", "gold"));
    steps.saga("travel", "t-3").command("book-hotel", RoomOrder.class);

    clock.advance(Duration.ofSeconds(11));

    assertThat(steps.saga("travel", "t-3").endsUndone("book-flight").reason())
        .contains("time limit");
  }
}
