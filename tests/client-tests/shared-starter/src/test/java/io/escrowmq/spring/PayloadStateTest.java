package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonManagedReference;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.util.unit.DataSize;

/** No name or package excuses the loss of state, and a payload's own class can read it. */
@SuppressWarnings({"UnusedVariable", "UnusedMethod"}) // Jackson and the check use reflection
class PayloadStateTest {
  private final PayloadFixture fixture = new PayloadFixture();

  /** Has the accessors of the JavaBeans rules, which only Jackson 2 recognizes. */
  static final class ForeignPayment {
    private BigDecimal xRate;
    private String _id;

    public BigDecimal getxRate() {
      return xRate;
    }

    public void setxRate(BigDecimal rate) {
      xRate = rate;
    }

    public String get_id() {
      return _id;
    }

    public void set_id(String id) {
      _id = id;
    }
  }

  @Test
  void aJavaBeansPropertyArrivesOrIsRefused() {
    ForeignPayment payment = new ForeignPayment();
    fixture.sent(payment);
    payment.setxRate(new BigDecimal("0.25"));
    payment.set_id("7");

    if (fixture.tree("{}").getClass().getName().startsWith("tools.")) {
      assertThatThrownBy(() -> fixture.sent(payment)).hasMessageContaining("[xRate, _id]");
    } else {
      assertThat(fixture.read(fixture.sent(payment), ForeignPayment.class))
          .usingRecursiveComparison()
          .isEqualTo(payment);
    }
  }

  /** Only Jackson 2 reads a final collection. */
  static final class Basket {
    private final List<String> items = new ArrayList<>();

    public List<String> getItems() {
      return items;
    }
  }

  @Test
  void aReceiversFieldGetsItsMemberOrTheMessageIsRefused() {
    Runnable payment =
        () ->
            assertThat(fixture.read(fixture.json("{'xRate':0.25}"), ForeignPayment.class))
                .hasFieldOrPropertyWithValue("xRate", new BigDecimal("0.25"));
    Runnable basket =
        () ->
            assertThat(fixture.read(fixture.json("{'items':['a']}"), Basket.class))
                .hasFieldOrPropertyWithValue("items", List.of("a"));
    fixture.read(fixture.json("{'xRate':null}"), ForeignPayment.class);
    fixture.read(fixture.json("{'items':[]}"), Basket.class);

    if (fixture.tree("{}").getClass().getName().startsWith("tools.")) {
      assertThatThrownBy(payment::run).hasMessageContaining("does not read the member xRate");
      assertThatThrownBy(basket::run).hasMessageContaining("does not read the member items");
    } else {
      payment.run();
      basket.run();
    }
    assertThatThrownBy(() -> fixture.read(fixture.json("{'cents':1,'limit':7}"), Purchase.class))
        .hasMessageContaining("does not read the member limit");
  }

  record Box<T>(T content) {}

  record Supplier(String name) {}

  static final class Purchase {
    public long cents;
    private Supplier supplier;
    private long cachedFee;
    private int limit = 50;

    static Purchase of(Supplier supplier, long fee, int limit) {
      Purchase purchase = new Purchase();
      purchase.supplier = supplier;
      purchase.cachedFee = fee;
      purchase.limit = limit;
      return purchase;
    }
  }

  /** Like the collections of Hibernate and Guava, it has no constructor for Jackson. */
  abstract static class Bag<E> extends AbstractList<E> {
    static <E> Bag<E> of(E element) {
      return new Bag<>() {
        @Override
        public E get(int index) {
          return element;
        }

        @Override
        public int size() {
          return 1;
        }
      };
    }
  }

  record Bagged(Bag<String> names) {}

  /** The output of Lombok's {@code Value}. */
  static final class Result {
    private final boolean isOk;

    @JsonCreator
    Result(@JsonProperty("isOk") boolean isOk) {
      this.isOk = isOk;
    }

    public boolean isOk() {
      return isOk;
    }
  }

  /** The output of Kotlin for an internal property. */
  static final class Internal {
    private final String to;

    @JsonCreator
    Internal(@JsonProperty("to") String to) {
      this.to = to;
    }

    public String getTo$shop() {
      return to;
    }
  }

  static final class WithoutCreator {
    public final long cents;

    WithoutCreator(long euros, long cents) {
      this.cents = 100 * euros + cents;
    }
  }

  static class Payment {
    public long cents;
  }

  static final class Refund extends Payment {}

  record Booking(Payment payment) {}

  record Statement(Refund latest, List<Payment> all) {}

  sealed interface Entry {}

  record Debit(long cents) implements Entry {}

  record Credit(long cents) implements Entry {}

  static class Charge {
    private long cents;

    public long getCents() {
      return cents;
    }

    public void setCents(long cents) {
      this.cents = cents;
    }
  }

  @SuppressWarnings("HidingField") // the fault under test
  static final class Fee extends Charge {
    private long cents;

    static Fee of(long cents) {
      Fee fee = new Fee();
      fee.cents = cents;
      return fee;
    }
  }

  record Delivery(Supplier from, Purchase purchase) {
    static Delivery of(Supplier supplier) {
      return new Delivery(supplier, Purchase.of(supplier, 0, 50));
    }
  }

  static Stream<Arguments> refused() {
    return Stream.of(
        arguments(Fee.of(5), "[cents]"),
        arguments(Delivery.of(new Supplier("a")), "[supplier]"),
        arguments(new Box<>(ByteString.copyFromUtf8("a")), "bytes"),
        arguments(new Box<>(DataSize.ofBytes(5)), "[bytes]"),
        arguments(new Box<>(BitSet.valueOf(new long[] {5})), "[words]"),
        arguments(Purchase.of(new Supplier("a"), 0, 50), "[supplier]"),
        arguments(Purchase.of(null, 5, 50), "[cachedFee]"),
        arguments(Purchase.of(null, 0, 0), "[limit]"),
        arguments(Bag.of(Purchase.of(null, 5, 50)), "at $[0]: the mapper does not write"),
        arguments(new Bagged(Bag.of("a")), "cannot read its own JSON"),
        arguments(new Result(true), "cannot read its own JSON"),
        arguments(new Internal("bob"), "[to]"),
        arguments(List.of(new WithoutCreator(1, 2)), "cannot read its own JSON"),
        arguments(new Booking(new Refund()), "would not arrive with its class"),
        arguments(List.of(new Debit(1), new Credit(1)), "would not arrive with its class"));
  }

  @ParameterizedTest
  @MethodSource("refused")
  void aLossIsRefusedAtEverySend(Object payload, String reason) {
    fixture.sent(List.of(new Purchase(), new Booking(new Payment()), new Booking(null)));

    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() -> fixture.sent(payload))
          .isInstanceOf(MessageConversionException.class)
          .hasMessageContaining(reason);
    }
  }

  @JsonIncludeProperties("cents")
  static final class Partial {
    public long cents = 1;
    public int audit;
  }

  record Login(String user, @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) int pin) {}

  @JsonInclude(JsonInclude.Include.NON_DEFAULT)
  record Flagged(long cents, boolean urgent) {}

  /** Has the prefixes of Lombok's {@code Accessors}, and caches its hash code. */
  static final class Prefixed {
    private String mTo = "";
    private int hash;

    public String getTo() {
      return mTo;
    }

    public void setTo(String to) {
      mTo = to;
    }

    @Override
    public int hashCode() {
      hash = hash == 0 ? mTo.hashCode() : hash;
      return hash;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Prefixed that && mTo.equals(that.mTo);
    }
  }

  /** The output of Lombok for a lazy getter. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  static final class Lazy {
    public long cents = 1;
    private final AtomicReference<Object> text = new AtomicReference<>();

    public String getText() {
      return (String) text.updateAndGet(known -> known == null ? cents + " cents" : known);
    }
  }

  static final class Order {
    @JsonManagedReference public List<Line> lines = new ArrayList<>();
    private boolean isDirty;

    @JsonIgnore
    public boolean isDirty() {
      return isDirty;
    }
  }

  static final class Line {
    @JsonBackReference public Order order;
    public long cents;
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind", visible = true)
  @JsonSubTypes(@JsonSubTypes.Type(value = Card.class, name = "card"))
  interface Means {}

  record Card(String kind, long cents) implements Means {}

  record Bounded<T extends Entry>(T entry) {}

  static Stream<Object> accepted() {
    Prefixed prefixed = new Prefixed();
    prefixed.setTo("bob");
    assertThat(prefixed.hashCode()).isNotZero();
    Order order = new Order();
    order.isDirty = true;
    order.lines.add(new Line());
    order.lines.getFirst().order = order;
    return Stream.of(
        new Partial(),
        new Lazy(),
        new Login("ann", 0),
        new Flagged(1, false),
        new Flagged(0, true),
        prefixed,
        order,
        new Card("card", 1),
        new Box<>(Bag.of("a")));
  }

  @ParameterizedTest
  @MethodSource("accepted")
  void aClassReadsWhatItSends(Object payload) {
    assertThat(fixture.read(fixture.sent(payload), payload.getClass()))
        .usingRecursiveComparison()
        .ignoringFieldsMatchingRegexes("hash", "text", ".*isDirty")
        .isEqualTo(payload);
  }

  static final class Invoice {
    public List<Position> positions = new ArrayList<>();
  }

  static final class Position {
    private Invoice invoice;
    public long cents;
  }

  @Test
  void aReferenceToAnEnclosingObjectNeedsNoMark() {
    Invoice invoice = new Invoice();
    invoice.positions.add(new Position());
    invoice.positions.getFirst().invoice = invoice;

    assertThat(fixture.sent(invoice).body())
        .asString()
        .isEqualTo("{\"positions\":[{\"cents\":0}]}");
  }

  @Test
  void aClassWithItsOwnPlaceIsRefusedInThatOfItsSupertype() {
    Refund latest = new Refund();
    fixture.sent(new Statement(latest, List.of(new Payment())));

    assertThatThrownBy(() -> fixture.sent(new Statement(latest, List.of(new Payment(), latest))))
        .hasMessageContaining("would not arrive with its class");
  }

  /** The output of generators for a schema with additional properties. */
  static final class Extensible {
    private final Map<String, Object> more = new TreeMap<>();

    @JsonAnyGetter
    Map<String, Object> additional() {
      return more;
    }

    @JsonAnySetter
    void put(String name, Object value) {
      more.put(name, value);
    }
  }

  @Test
  void additionalPropertiesMayHaveAnyType() {
    Extensible payload = new Extensible();
    payload.put("day", DayOfWeek.MONDAY);
    payload.put("debit", new Debit(1));
    payload.put("rate", new BigDecimal("1.10"));

    assertThat(fixture.sent(payload).body())
        .asString()
        .isEqualTo("{\"day\":\"MONDAY\",\"debit\":{\"cents\":1},\"rate\":1.10}");
  }

  @Test
  void aBoundedTypeArgumentIsReadBackAsItsValuesClass() {
    assertThat(fixture.sent(new Bounded<>(new Debit(1))).body())
        .asString()
        .isEqualTo("{\"entry\":{\"cents\":1}}");
  }
}
