package io.escrowmq.json;

import static io.escrowmq.json.PayloadException.stepOf;

import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty.Access;
import java.io.Closeable;
import java.io.OutputStream;
import java.io.Writer;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.SerializableString;
import tools.jackson.core.sym.PropertyNameMatcher;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.CreatorProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.VirtualBeanPropertyWriter;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.std.ToEmptyObjectSerializer;
import tools.jackson.databind.type.ArrayType;
import tools.jackson.databind.util.ClassUtil;
import tools.jackson.databind.util.NameTransformer;

/** Connects the checks to Jackson 3. {@link Jackson2Library} has the same structure. */
final class Jackson3Library implements JsonLibrary {
  private final ObjectMapper mapper;
  private final Map<Type, ObjectReader> readers = new ConcurrentHashMap<>();
  private final Map<Type, ObjectWriter> writers = new ConcurrentHashMap<>();
  private final AnySetters anySetters = new AnySetters();

  Jackson3Library(Object original) {
    var builder = ((ObjectMapper) original).rebuild();
    // The first module's modifier runs last, so the application's own see unwrapped deserializers.
    List<JacksonModule> modules = new ArrayList<>();
    modules.add(
        new SimpleModule("escrowmq-json")
            .setDeserializerModifier(new Modifier())
            .addSerializer(Erased.class, new ErasedSerializer()));
    builder.withModules(modules::add);
    builder.removeAllModules();
    builder.addModules(modules);
    builder.enable(
        DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES,
        DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
        DeserializationFeature.WRAP_EXCEPTIONS);
    this.mapper = builder.build();
  }

  @Override
  public Description describe(Class<?> type) {
    SerializationContext context = mapper._serializationContext();
    var config = context.getConfig();
    JavaType javaType = mapper.constructType(type);
    BeanDescription bean = context.introspectBeanDescription(javaType);
    ValueSerializer<?> serializer = context.findRootValueSerializer(javaType);
    List<Output> outputs = new ArrayList<>();
    serializer
        .properties()
        .forEachRemaining(it -> {
          if (it instanceof BeanPropertyWriter property) {
            outputs.add(outputOf(property, bean, config));
          }
        });
    var ignorals = config.getDefaultPropertyIgnorals(type, bean.getClassInfo());
    Set<String> excluded = new HashSet<>(ignorals == null ? Set.of() : ignorals.getIgnored());
    List<AnnotatedMember> members = new ArrayList<>();
    bean.getClassInfo().fields().forEach(members::add);
    bean.getClassInfo().memberMethods().forEach(members::add);
    members.stream()
        .filter(it -> isExcluded(it, context))
        .forEach(it -> excluded.add(it.getName()));
    var inclusions = config.getDefaultPropertyInclusions(type, bean.getClassInfo());
    TypeSerializer typeIds = context.findTypeSerializer(javaType);
    return new Description(
        serializer instanceof BeanSerializerBase
            ? serializer.handledType() == type && !type.isEnum()
            : serializer instanceof ToEmptyObjectSerializer
                || (PayloadClass.isContainer(type)
                    && serializer.getClass().getName().contains(".jackson.")),
        typeIds == null ? null : Objects.requireNonNullElse(typeIds.getPropertyName(), ""),
        outputs,
        excluded,
        inclusions == null ? null : inclusions.getIncluded());
  }

  private static Output outputOf(
      BeanPropertyWriter property, BeanDescription bean, SerializationConfig config) {
    String name = property.getName();
    Include include =
        bean.findPropertyInclusion(config.getDefaultPropertyInclusion(bean.getBeanClass()))
            .withOverrides(property.findPropertyInclusion(config, bean.getBeanClass()))
            .getValueInclusion();
    return new Output(
        name,
        bean.findProperties().stream()
            .filter(it -> it.getName().equals(name))
            .map(it -> it.getInternalName())
            .findFirst()
            .orElse(name),
        contentOf(property.getType()),
        !property.getType().isPrimitive() && property.willSuppressNulls(),
        include == Include.NON_DEFAULT || include == Include.CUSTOM,
        property.isUnwrapping(),
        property instanceof VirtualBeanPropertyWriter ? null : property::get);
  }

  private static boolean isExcluded(AnnotatedMember member, SerializationContext context) {
    var config = context.getConfig();
    var annotations = config.getAnnotationIntrospector();
    var reference = annotations.findReferenceType(config, member);
    Access access = annotations.findPropertyAccess(config, member);
    return annotations.hasIgnoreMarker(config, member)
        || access == Access.WRITE_ONLY
        || access == Access.READ_ONLY
        || (reference != null && reference.isBackReference())
        || annotations.findInjectableValue(config, member) != null
        || Boolean.TRUE.equals(config.getConfigOverride(member.getRawType()).getIsIgnoredType())
        || Boolean.TRUE.equals(
            annotations.isIgnorableType(
                config, context.introspectClassAnnotations(member.getRawType())));
  }

  private static Class<?> contentOf(JavaType type) {
    return type.getContentType() == null ? type.getRawClass() : contentOf(type.getContentType());
  }

  @Override
  public @Nullable List<Input> inputs(Class<?> type) {
    DeserializationContext context = mapper._deserializationContext();
    return inputs(context.findNonContextualValueDeserializer(mapper.constructType(type)), context);
  }

  private static @Nullable List<Input> inputs(
      ValueDeserializer<?> reader, DeserializationContext context) {
    BeanDeserializerBase bean = beanOf(reader);
    if (bean == null || bean.getValueInstantiator().canCreateUsingDelegate()) {
      return null;
    }
    List<Input> inputs = new ArrayList<>();
    bean.properties()
        .forEachRemaining(it -> {
          var aliases =
              it.findAliases(context.getConfig()).stream().map(PropertyName::getSimpleName);
          inputs.add(
              new Input(
                  Stream.concat(Stream.of(it.getName()), aliases).toList(),
                  it.getType().getRawClass(),
                  it instanceof CreatorProperty,
                  bean.isCaseInsensitive(),
                  annotation -> it.getMember() == null ? null : it.getAnnotation(annotation)));
        });
    return inputs;
  }

  private static @Nullable BeanDeserializerBase beanOf(@Nullable ValueDeserializer<?> reader) {
    return reader == null || reader instanceof BeanDeserializerBase
        ? (BeanDeserializerBase) reader
        : beanOf(reader.getDelegatee());
  }

  @Override
  public AnySetters anySetters() {
    return anySetters;
  }

  @Override
  public Type parameterize(Class<?> type, Class<?>... arguments) {
    return mapper.getTypeFactory().constructParametricType(type, arguments);
  }

  @Override
  public void write(Object value, Type type, Closeable out, Consumer<Object> visitor) {
    ObjectWriter writer =
        writers.computeIfAbsent(type, _ -> mapper.writerFor(mapper.constructType(type)));
    try (JsonGenerator json =
        out instanceof Writer text
            ? writer.createGenerator(text)
            : writer.createGenerator((OutputStream) out)) {
      writer.writeValue(new Generator(json, visitor), value);
    }
  }

  @Override
  public @Nullable Object read(byte[] json, Type type, @Nullable Class<?> view) {
    ObjectReader reader =
        readers.computeIfAbsent(type, _ -> mapper.readerFor(mapper.constructType(type)));
    return (view == null ? reader : reader.withView(view)).readValue(json);
  }

  @Override
  public PayloadException explain(Exception failure) {
    StringBuilder path = new StringBuilder();
    if (failure instanceof JacksonException e) {
      e.getPath()
          .forEach(it ->
              path.append(stepOf(it.from(), it.getPropertyName(), it.getIndex(), anySetters)));
    }
    Class<?> type = failure instanceof MismatchedInputException e ? e.getTargetType() : null;
    if (failure instanceof InvalidDefinitionException e && e.getType() != null) {
      type = e.getType().getRawClass();
    }
    return PayloadException.of(failure, path, type);
  }

  /** Jackson's serializers pass each object and container to one of these methods. */
  private static final class Generator extends JsonGeneratorDelegate {
    private final Consumer<Object> visitor;

    Generator(JsonGenerator json, Consumer<Object> visitor) {
      super(json, false);
      this.visitor = visitor;
    }

    private Object visited(Object value) {
      visitor.accept(value);
      return value;
    }

    @Override
    public void assignCurrentValue(Object value) {
      super.assignCurrentValue(visited(value));
    }

    @Override
    public JsonGenerator writeStartObject(Object value) {
      return super.writeStartObject(visited(value));
    }

    @Override
    public JsonGenerator writeStartObject(Object value, int size) {
      return super.writeStartObject(visited(value), size);
    }

    @Override
    public JsonGenerator writeStartArray(Object value) {
      return super.writeStartArray(visited(value));
    }

    @Override
    public JsonGenerator writeStartArray(Object value, int size) {
      return super.writeStartArray(visited(value), size);
    }
  }

  private final class ErasedSerializer extends ValueSerializer<Object> {
    @Override
    public void serialize(Object value, JsonGenerator json, SerializationContext context) {
      Type erased = PayloadParts.erasedType(value, Jackson3Library.this);
      JavaType type = context.constructType(erased == Object.class ? value.getClass() : erased);
      context.findTypedValueSerializer(type, true).serialize(value, json, context);
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator json, SerializationContext context, TypeSerializer ids) {
      context
          .findContentValueSerializer(value.getClass(), null)
          .serializeWithType(value, json, context, ids);
    }
  }

  @SuppressWarnings("serial") // the mapper is private, and never serialized
  private final class Modifier extends ValueDeserializerModifier {
    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        BeanDeserializerBuilder builder) {
      if (builder.getAnySetter() != null) {
        Set<String> members = new HashSet<>();
        builder.getProperties().forEachRemaining(it -> members.add(it.getName()));
        anySetters.add(bean.getBeanClass(), members);
      }
      return builder;
    }

    @Override
    public ValueDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> reader) {
      Class<?> type = bean.getBeanClass();
      if (beanOf(reader) != null) {
        // Jackson passes the enclosing instance only to an unwrapped deserializer.
        return ClassUtil.isNonStaticInnerClass(type) ? reader : new BeanReader(reader, false);
      }
      return ScalarCheck.appliesTo(type, ClassUtil.isJacksonStdImpl(reader))
          ? new ScalarReader(reader)
          : reader;
    }

    @Override
    public ValueDeserializer<?> modifyArrayDeserializer(
        DeserializationConfig config,
        ArrayType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> reader) {
      return ScalarCheck.isArrayOfNumbers(type.getRawClass()) ? new ScalarReader(reader) : reader;
    }
  }

  private static final class ScalarReader extends DelegatingDeserializer {
    private final boolean holdsIntegers = ScalarCheck.holdsIntegers(handledType());

    ScalarReader(ValueDeserializer<?> reader) {
      super(reader);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> reader) {
      return new ScalarReader(reader);
    }

    @Override
    public @Nullable Object getAbsentValue(DeserializationContext context) {
      return ScalarCheck.zeroOf(handledType());
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) {
      JsonToken token = json.currentToken();
      if (token == JsonToken.START_ARRAY && handledType().isArray()) {
        var copy = context.bufferAsCopyOfValue(json);
        context.readValue(copy.asParserOnFirstToken(context), ScalarCheck.boxed(handledType()));
        return super.deserialize(copy.asParserOnFirstToken(context), context);
      }
      if (token.isBoolean() || (holdsIntegers && token == JsonToken.VALUE_NUMBER_INT)) {
        return super.deserialize(json, context);
      }
      return ScalarCheck.checked(json.getString(), super.deserialize(json, context));
    }
  }

  private static final class BeanReader extends DelegatingDeserializer {
    private final boolean unwrapped;
    private volatile @Nullable MemberCheck members;

    BeanReader(ValueDeserializer<?> reader, boolean unwrapped) {
      super(reader);
      this.unwrapped = unwrapped;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> reader) {
      return new BeanReader(reader, unwrapped);
    }

    @Override
    public ValueDeserializer<Object> unwrappingDeserializer(
        DeserializationContext context, NameTransformer names) {
      return new BeanReader(_delegatee.unwrappingDeserializer(context, names), true);
    }

    @Override
    public @Nullable Object deserialize(JsonParser json, DeserializationContext context) {
      if (!ReceivedObject.canStartAt(json.currentTokenId())) {
        return super.deserialize(json, context);
      }
      ReceivedObject object =
          new ReceivedObject(json.currentTokenId(), json.currentName(), unwrapped);
      JsonParser source =
          json instanceof Parser outer && json.isExpectedStartObjectToken()
              ? outer.delegate()
              : json;
      Object value = super.deserialize(new Parser(source, object), context);
      members = object.close(value, handledType(), members, () -> inputs(this, context));
      return value;
    }
  }

  /** Passes every token through {@link #nextToken}. */
  private static final class Parser extends JsonParserDelegate {
    private final ReceivedObject object;

    Parser(JsonParser json, ReceivedObject object) {
      super(json);
      this.object = object;
    }

    @Override
    public JsonToken nextToken() {
      int from = delegate.currentTokenId();
      JsonToken token = delegate.nextToken();
      if (object.advance(from, delegate.currentTokenId())) {
        object.names.add(delegate.currentName());
      }
      return token;
    }

    @Override
    public JsonParser skipChildren() {
      if (hasToken(JsonToken.START_OBJECT) || hasToken(JsonToken.START_ARRAY)) {
        while (!nextToken().isStructEnd()) {
          skipChildren();
        }
      }
      return this;
    }

    @Override
    public JsonToken nextValue() {
      return nextToken() == JsonToken.PROPERTY_NAME ? nextToken() : currentToken();
    }

    @Override
    public @Nullable String nextName() {
      return nextToken() == JsonToken.PROPERTY_NAME ? currentName() : null;
    }

    @Override
    public boolean nextName(SerializableString name) {
      return name.getValue().equals(nextName());
    }

    @Override
    public int nextNameMatch(PropertyNameMatcher matcher) {
      int from = delegate.currentTokenId();
      int match = delegate.nextNameMatch(matcher);
      if (object.advance(from, delegate.currentTokenId())) {
        object.names.add(delegate.currentName());
      }
      return match;
    }
  }
}
