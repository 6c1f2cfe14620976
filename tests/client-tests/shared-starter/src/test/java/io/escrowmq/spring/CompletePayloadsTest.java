package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import java.math.BigDecimal;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationEvent;
import org.springframework.core.ResolvableType;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.util.LinkedCaseInsensitiveMap;
import org.springframework.util.LinkedMultiValueMap;

/** A payload is sent with all its state and types, or it is refused. */
@SuppressWarnings({"UnusedVariable", "UnusedMethod"}) // Jackson and the check use reflection
class CompletePayloadsTest {

  private final PayloadFixture fixture = new PayloadFixture();

  static class Transfer {
    private String to = "";
    private long cents;

    public String to() {
      return to;
    }

    public long cents() {
      return cents;
    }

    public void setTo(String owner) {
      to = owner;
    }

    public void setCents(long amount) {
      cents = amount;
    }
  }

  static class WithOneGetter extends Transfer {
    public String getTo() {
      return to();
    }
  }

  static class WithGetters extends WithOneGetter {
    public long getCents() {
      return cents();
    }
  }

  static class WithATest extends Transfer {
    public boolean isValid() {
      return cents() > 0;
    }
  }

  private static Transfer of(Transfer empty, long cents) {
    empty.setTo("bob");
    empty.setCents(cents);
    return empty;
  }

  private static String body(IncomingMessage message) {
    return new String(message.body(), UTF_8);
  }

  @Test
  void aPayloadThatWouldArriveEmptyIsRefused() {
    assertThatThrownBy(() -> fixture.sent(of(new Transfer(), 100)))
        .isInstanceOf(MessageConversionException.class);
    assertThatThrownBy(() -> fixture.sent(List.of(of(new WithATest(), 100))))
        .hasMessageContaining("[to, cents]");
    assertThat(body(fixture.sent(of(new WithGetters(), 100)))).contains("bob", "100");
  }

  @Test
  void theLossOfAFieldIsRefused() {

    assertThatThrownBy(() -> fixture.sent(of(new WithOneGetter(), 100)))
        .isInstanceOf(MessageConversionException.class)
        .hasMessageContaining("does not write the fields [cents]");
  }

  record Counted(long cents, @JsonIgnore AtomicInteger writes) {
    @Override
    public long cents() {
      writes.incrementAndGet();
      return cents;
    }
  }

  @Test
  void aKnownClassIsWrittenOnlyOnceForEachSend() {
    fixture.sent(new Counted(1, new AtomicInteger()));
    Counted next = new Counted(2, new AtomicInteger());

    fixture.sent(next);

    assertThat(next.writes()).hasValue(1);
  }

  @JsonIgnoreProperties("secret")
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  static class WithHelpers {
    public long cents = 5;
    public String secret = "s";
    public String note = "";
    private final transient String session = "t";
    @JsonIgnore private final String audit = "a";
    private final ReentrantLock lock = new ReentrantLock();
    private final Supplier<String> text = "x"::strip;
    private final Map<String, String> cache = Map.of("a", "b");
    private int hash = 17;
    private String label;

    WithHelpers() {
      label();
    }

    final String label() {
      label = label == null ? cents + " cents" : label;
      return label;
    }
  }

  static final class Iban {
    private final String country;
    private final String number;

    Iban(String country, String number) {
      this.country = country;
      this.number = number;
    }

    @JsonValue
    String text() {
      return country + number;
    }
  }

  /** Has the members that Kotlin generates for a data class with a lazy property. */
  @JsonIgnoreProperties(value = "label", allowGetters = true)
  static final class DataClass {
    private final boolean isPaid;
    private final long cents;
    private final Object label$delegate = new Transfer();

    @JsonCreator
    DataClass(@JsonProperty("paid") boolean isPaid, @JsonProperty("cents") long cents) {
      this.isPaid = isPaid;
      this.cents = cents;
    }

    public boolean isPaid() {
      return isPaid;
    }

    public long getCents() {
      return cents;
    }

    public String getLabel() {
      return "a";
    }

    public long component2() {
      return cents;
    }
  }

  static final class Renamed {
    private final long value;

    @JsonCreator
    Renamed(@JsonProperty("amount") BigDecimal euros) {
      this.value = euros.movePointRight(2).longValueExact();
    }

    @JsonProperty("amount")
    BigDecimal inEuros() {
      return BigDecimal.valueOf(value, 2);
    }
  }

  static final class OrderEntity {
    private Long version = 3L;
    private List<LineEntity> lines = new ArrayList<>(List.of(new LineEntity(this)));

    public List<LineEntity> getLines() {
      return lines;
    }
  }

  static final class LineEntity {
    private OrderEntity order;
    private long cents = 5;

    LineEntity() {}

    LineEntity(OrderEntity order) {
      this.order = order;
    }

    public long getCents() {
      return cents;
    }
  }

  @JsonIgnoreProperties({"source", "timestamp"})
  static final class Paid extends ApplicationEvent {
    private static final long serialVersionUID = 1;
    public final long cents = 5;

    Paid() {
      super("bank");
    }
  }

  record Nothing() {}

  record OfTheJdk(
      UUID id, BigDecimal amount, URI link, Date at, List<byte[]> bytes, Map<String, ?> more) {}

  @Test
  void ordinaryClassesAreNotRefused() {
    List<Object> payloads =
        List.of(
            new WithHelpers(),
            new Iban("DE", "1"),
            List.of(new Iban("DE", "1")),
            new DataClass(true, 5),
            new Renamed(new BigDecimal("19.90")),
            new OrderEntity(),
            new Paid(),
            new Nothing(),
            new OfTheJdk(
                new UUID(1, 2),
                BigDecimal.TEN,
                URI.create("a:b"),
                Date.from(Instant.EPOCH),
                List.of(new byte[1]),
                Map.of("a", List.of(1))));

    assertThat(payloads)
        .allSatisfy(payload -> assertThat(fixture.sent(payload).body()).isNotEmpty());
  }

  @JsonInclude(JsonInclude.Include.NON_DEFAULT)
  @SuppressWarnings("ArrayRecordComponent") // payloads have such components
  record Note(String text, Integer copies, byte[] scan) {}

  @Test
  void anObjectWhoseEmptyValuesAreOmittedIsNotRefused() {
    assertThat(body(fixture.sent(new Note("", 0, new byte[0])))).isEqualTo("{}");
    assertThat(body(fixture.sent(new Note("rent", 2, new byte[1])))).contains("rent");
  }

  static final class Statement {
    private final UUID trace = UUID.randomUUID();
    public final List<String> lines = new ArrayList<>();
  }

  @Test
  void aPartialLossStaysPartialIfTheWrittenFieldsAreEmpty() {

    assertThatThrownBy(() -> fixture.sent(new Statement()))
        .hasMessageContaining("does not write the fields [trace]");
  }

  static final class WithViews {
    private final Transfer first = of(new Transfer(), 1);
    private final List<Transfer> rest = List.of(of(new Transfer(), 2));

    public Debit getFirst() {
      return new Debit(first.cents());
    }

    public List<Map<String, Long>> getRest() {
      return rest.stream().map(it -> Map.of("cents", it.cents())).toList();
    }
  }

  static final class Invoice {
    public String id = "a";
    private final Transfer total = new Transfer();
  }

  @Test
  void anUnwrittenObjectIsALossOnceItDiffersFromANewOne() {
    fixture.sent(new Invoice());
    fixture.sent(new Invoice());
    Invoice invoice = new Invoice();
    invoice.total.setCents(100);

    assertThatThrownBy(() -> fixture.sent(invoice)).hasMessageContaining("[total]");
  }

  record Box<T>(T content) {}

  @Test
  void anObjectThatAGetterReplacesIsNotExamined() {
    assertThat(body(fixture.sent(new WithViews()))).contains("\"cents\":1", "\"cents\":2");
    fixture.sent(new Box<>(new Debit(1)));
    assertThatThrownBy(() -> fixture.sent(new Box<>(of(new WithATest(), 1))))
        .hasMessageContaining("at $.content: the mapper does not write the fields [to, cents]");
  }

  static final class Tree<T> {
    private final Tree<T> parent;
    public final T value;
    public final List<Tree<T>> children = new ArrayList<>();

    @JsonCreator
    Tree(@JsonProperty("value") T value, @JsonProperty("children") List<Tree<T>> children) {
      this(null, value);
      this.children.addAll(children);
    }

    Tree(Tree<T> parent, T value) {
      this.parent = parent;
      this.value = value;
    }
  }

  @Test
  void aGenericTreeWithReferencesToParentsIsSentAtOnce() {
    Tree<Nothing> root = new Tree<>(new Nothing(), List.of());
    for (int i = 0; i < 3_000; i++) {
      root.children.add(new Tree<>(root, new Nothing()));
    }

    IncomingMessage sent =
        assertTimeoutPreemptively(Duration.ofSeconds(20), () -> fixture.sent(root));

    assertThat(sent.header("ESCROW_TYPE_ARGUMENTS").orElseThrow()).contains("Nothing");
  }

  static final class Batch extends ArrayList<Debit> {
    private static final long serialVersionUID = 1;
    long totalCents;
  }

  static final class Balances extends HashMap<String, Long> {
    private static final long serialVersionUID = 1;
    private String currency;

    public String getCurrency() {
      return currency;
    }
  }

  /** Stores its elements itself. */
  static class Debits extends AbstractList<Debit> {
    private final List<Debit> items = List.of(new Debit(1));
    private final int size = items.size();

    @Override
    public Debit get(int index) {
      return items.get(index);
    }

    @Override
    public int size() {
      return size;
    }
  }

  static final class DebitsWithFee extends Debits {
    public long feeCents = 5;
  }

  @Test
  void theFieldsOfACollectionOrMapAreALoss() {
    Batch batch = new Batch();
    batch.add(new Debit(100));
    fixture.sent(batch);
    batch.totalCents = 100;
    Balances balances = new Balances();
    balances.put("ann", 1L);
    balances.currency = "EUR";

    assertThatThrownBy(() -> fixture.sent(batch)).hasMessageContaining("[totalCents]");
    assertThatThrownBy(() -> fixture.sent(new Box<>(balances))).hasMessageContaining("[currency]");
    assertThatThrownBy(() -> fixture.sent(new DebitsWithFee())).hasMessageContaining("[feeCents]");
  }

  @Test
  void aCollectionWithoutElementsCanLoseItsFields() {
    Batch batch = new Batch();
    batch.totalCents = 100;

    assertThatThrownBy(() -> fixture.sent(new Box<>(batch))).hasMessageContaining("[totalCents]");
  }

  static final class SummingBatch extends ArrayList<Debit> {
    private static final long serialVersionUID = 1;
    long totalCents;
    transient String note = "a";
    @JsonIgnore String audit = "b";

    @Override
    public boolean add(Debit debit) {
      totalCents += debit.cents();
      return super.add(debit);
    }
  }

  @Test
  void theInternalFieldsOfCollectionsAreNoLoss() {
    SummingBatch summing = new SummingBatch();
    summing.add(new Debit(100));
    Map<String, Long> anyCase = new LinkedCaseInsensitiveMap<>();
    anyCase.put("Ann", 1L);
    List<Object> payloads =
        List.of(
            summing,
            new Debits(),
            anyCase,
            new LinkedMultiValueMap<>(Map.of("a", List.of(1))),
            Collections.unmodifiableMap(new TreeMap<>(Map.of("a", 1))));

    assertThat(payloads).allSatisfy(it -> assertThat(body(fixture.sent(it))).contains("1"));
  }

  static final class Limits {
    public String owner = "ann";
    OptionalLong cents = OptionalLong.empty();
    OptionalInt count;
    OptionalDouble rate;
  }

  @Test
  void anOptionalNumberWithoutAGetterIsALossIfItIsPresent() {
    Limits limits = new Limits();
    limits.count = OptionalInt.empty();
    fixture.sent(limits);
    limits.cents = OptionalLong.of(100);
    limits.count = OptionalInt.of(1);
    limits.rate = OptionalDouble.of(0.5);

    assertThatThrownBy(() -> fixture.sent(limits)).hasMessageContaining("[cents, count, rate]");
  }

  record AccountId(String value) {}

  record Code(String value) {
    @Override
    public String toString() {
      return value;
    }
  }

  @Test
  void aMapKeyWithoutATextFormIsALoss() {
    assertThat(body(fixture.sent(Map.of(new Iban("DE", "1"), 5)))).isEqualTo("{\"DE1\":5}");
    assertThat(body(fixture.sent(Map.of(new Code("a"), 5)))).isEqualTo("{\"a\":5}");
    for (Object key : List.of(new AccountId("a"), new WithGetters())) {
      assertThatThrownBy(() -> fixture.sent(new Box<>(Map.of(key, 5))))
          .hasMessageContaining("as the key of a map");
    }
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind", defaultImpl = Credit.class)
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Debit.class, name = "debit"),
    @JsonSubTypes.Type(value = Credit.class, name = "credit")
  })
  sealed interface Entry {}

  record Debit(long cents) implements Entry {}

  record Credit(long cents) implements Entry {}

  @Test
  void theElementsOfAListKeepTheirTypes() {
    List<Entry> entries = List.of(new Debit(100), new Credit(100));
    IncomingMessage message = fixture.sent(entries);

    assertThat(
            fixture.read(
                message, ResolvableType.forClassWithGenerics(List.class, Entry.class).getType()))
        .isEqualTo(entries);
    assertThat(body(message)).isEqualTo(body(fixture.sent(entries.toArray(new Entry[0]))));
  }

  static class Booking {
    public String to;
    public long cents;
  }

  @Test
  void aRenamedPrimitiveIsNotReadAsZero() {
    assertThatThrownBy(() -> fixture.read(fixture.json("{'to':'bob','amount':100}"), Booking.class))
        .hasMessageContaining("[cents] are required");
  }
}
