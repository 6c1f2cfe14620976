package io.escrowmq.clienttests;

import static java.lang.constant.ConstantDescs.CD_long;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.MethodModel;
import java.lang.classfile.MethodTransform;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandles;
import org.apache.rocketmq.client.impl.producer.TopicPublishInfo;
import org.apache.rocketmq.remoting.netty.NettyClientConfig;

/**
 * Raises the request timeouts of the official {@code mqadmin}. They are constants of 3 to 5 s that
 * no option changes, and a busy machine exceeds them. The requests themselves stay unchanged.
 */
final class MqAdminTimeouts {
  static final long MIN_TIMEOUT_MS = 60_000;

  private MqAdminTimeouts() {}

  /** Must run before the first command, which would load the original classes. */
  static void raise() throws IOException, IllegalAccessException {
    define(NettyClientConfig.class, "NettyRemotingClient", "invokeSync");
    define(TopicPublishInfo.class, "DefaultMQProducerImpl", "send");
  }

  /** Defines a class of the sibling's package, with a raised timeout in the methods of one name. */
  private static void define(Class<?> sibling, String className, String methodName)
      throws IOException, IllegalAccessException {
    ClassFile format =
        ClassFile.of(
            ClassFile.ClassHierarchyResolverOption.of(
                ClassHierarchyResolver.ofResourceParsing(sibling.getClassLoader())));
    ClassTransform transform =
        (type, member) -> {
          if (member instanceof MethodModel method
              && method.methodName().equalsString(methodName)
              && method.methodTypeSymbol().parameterList().contains(CD_long)) {
            int timeout = method.methodTypeSymbol().parameterList().indexOf(CD_long);
            type.transformMethod(
                method, MethodTransform.transformingCode(new MinimumTimeout(timeout)));
          } else {
            type.with(member);
          }
        };
    try (InputStream original = sibling.getResourceAsStream(className + ".class")) {
      byte[] changed = format.transformClass(format.parse(original.readAllBytes()), transform);
      MethodHandles.privateLookupIn(sibling, MethodHandles.lookup()).defineClass(changed);
    }
  }

  /** Starts a method with {@code timeout = Math.max(timeout, MIN_TIMEOUT_MS)}. */
  private record MinimumTimeout(int parameter) implements CodeTransform {
    @Override
    public void atStart(CodeBuilder code) {
      int slot = code.parameterSlot(parameter);
      code.lload(slot)
          .loadConstant(MIN_TIMEOUT_MS)
          .invokestatic(
              ClassDesc.of(Math.class.getName()),
              "max",
              MethodTypeDesc.of(CD_long, CD_long, CD_long))
          .lstore(slot);
    }

    @Override
    public void accept(CodeBuilder code, CodeElement element) {
      code.with(element);
    }
  }
}
