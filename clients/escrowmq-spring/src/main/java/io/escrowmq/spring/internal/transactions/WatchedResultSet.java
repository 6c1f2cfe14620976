package io.escrowmq.spring.internal.transactions;

import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.TypeKind;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A result set that leads back to the proxy of its statement. A generated subclass passes all other
 * calls on directly, because a reflective proxy makes reading rows 40 % slower.
 */
abstract class WatchedResultSet implements ResultSet {
  private static final MethodHandle CONSTRUCTOR = generateSubclass();

  final ResultSet target;
  private final @Nullable Statement statement;

  WatchedResultSet(ResultSet target, @Nullable Statement statement) {
    this.target = target;
    this.statement = statement;
  }

  /** Wraps a result set. The statement is null for a result of the metadata. */
  static ResultSet of(ResultSet target, @Nullable Statement statement) throws Throwable {
    return (ResultSet) CONSTRUCTOR.invoke(target, statement);
  }

  @Override
  public @Nullable Statement getStatement() {
    return statement;
  }

  private static MethodHandle generateSubclass() {
    ClassDesc base = ClassDesc.of(WatchedResultSet.class.getName());
    MethodType type = MethodType.methodType(void.class, ResultSet.class, Statement.class);
    MethodTypeDesc init = type.describeConstable().orElseThrow();
    byte[] bytes =
        ClassFile.of()
            .build(
                ClassDesc.of(WatchedResultSet.class.getName() + "$Generated"),
                builder -> {
                  builder.withSuperclass(base);
                  builder.withMethodBody(
                      "<init>",
                      init,
                      0,
                      code ->
                          code.aload(0)
                              .aload(1)
                              .aload(2)
                              .invokespecial(base, "<init>", init)
                              .return_());
                  Stream.of(ResultSet.class.getMethods())
                      .filter(method -> !method.getName().equals("getStatement"))
                      .forEach(method -> addDelegation(builder, base, method));
                });
    try {
      MethodHandles.Lookup subclass = MethodHandles.lookup().defineHiddenClass(bytes, true);
      return subclass.findConstructor(subclass.lookupClass(), type);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the proxy of result sets cannot be defined", e);
    }
  }

  private static void addDelegation(ClassBuilder builder, ClassDesc base, Method method) {
    ClassDesc rows = ClassDesc.of(ResultSet.class.getName());
    MethodTypeDesc type =
        MethodType.methodType(method.getReturnType(), method.getParameterTypes())
            .describeConstable()
            .orElseThrow();
    builder.withMethodBody(
        method.getName(),
        type,
        ClassFile.ACC_PUBLIC,
        code -> {
          code.aload(0).getfield(base, "target", rows);
          for (int i = 0; i < type.parameterCount(); i++) {
            code.loadLocal(TypeKind.from(type.parameterType(i)), code.parameterSlot(i));
          }
          code.invokeinterface(rows, method.getName(), type);
          code.return_(TypeKind.from(type.returnType()));
        });
  }
}
