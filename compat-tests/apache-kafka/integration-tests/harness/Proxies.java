package harness;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import javassist.util.proxy.MethodHandler;
import javassist.util.proxy.Proxy;
import javassist.util.proxy.ProxyFactory;
import org.objenesis.ObjenesisHelper;

/** Creates objects of Kafka's types that forward their calls to a {@link View}. */
final class Proxies {
  static <T> T of(Class<T> type, View view) {
    return create(type, (self, method, original, args) -> call(view, method, args));
  }

  /** Creates the object without calling any constructor. */
  static <T> T create(Class<T> type, MethodHandler handler) {
    var factory = new ProxyFactory();
    if (type.isInterface()) factory.setInterfaces(new Class<?>[] {type});
    else factory.setSuperclass(type);
    factory.setFilter(method -> method.getDeclaringClass() != Object.class);
    var proxy = (Proxy) ObjenesisHelper.newInstance(factory.createClass());
    proxy.setHandler(handler);
    return type.cast(proxy);
  }

  /** Throws if the view lacks the method, so that no test passes with an invented answer. */
  static Object call(View view, Method called, Object... args) throws Throwable {
    for (Method method : view.getClass().getMethods()) {
      if (method.getName().equals(called.getName()) && method.getParameterCount() == args.length) {
        Object result = invoke(view, method, args);
        return result instanceof View inner ? of(called.getReturnType(), inner) : result;
      }
    }
    String name = called.getDeclaringClass().getSimpleName() + "." + called.getName();
    var error = new UnsupportedOperationException("The harness does not implement " + name);
    // A test that waits for a condition often reports only its timeout.
    System.err.println(error);
    throw error;
  }

  static Object invoke(Object target, Method method, Object[] args) throws Throwable {
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException error) {
      throw error.getCause();
    }
  }
}
