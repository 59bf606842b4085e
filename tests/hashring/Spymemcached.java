// Keys, an empty line, a fleet a line: who owns each key by spymemcached's ketama locator.
// With an argument, by the locator of the default connection factory.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import net.spy.memcached.DefaultConnectionFactory;
import net.spy.memcached.DefaultHashAlgorithm;
import net.spy.memcached.KetamaNodeLocator;
import net.spy.memcached.MemcachedNode;
import net.spy.memcached.NodeLocator;
import net.spy.memcached.util.DefaultKetamaNodeLocatorConfiguration;

public class Spymemcached {
  /** A node that knows its address, and is never connected. */
  static MemcachedNode node(InetSocketAddress address) {
    return (MemcachedNode) Proxy.newProxyInstance(Spymemcached.class.getClassLoader(),
        new Class<?>[] {MemcachedNode.class}, (self, method, arguments) -> switch (method.getName()) {
          case "getSocketAddress" -> address;
          case "hashCode" -> address.hashCode();
          case "equals" -> self == arguments[0];
          default -> address.toString();
        });
  }

  public static void main(String[] arguments) throws Exception {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
    List<String> keys = new ArrayList<>();
    StringBuilder out = new StringBuilder();
    String line;
    while (!(line = in.readLine()).isEmpty()) {
      keys.add(line);
    }
    while ((line = in.readLine()) != null) {
      List<MemcachedNode> nodes = new ArrayList<>();
      Map<InetSocketAddress, Integer> weights = new HashMap<>();
      boolean weighted = false;
      for (String server : line.split(" ")) {
        String[] part = server.split("[:=]");
        InetSocketAddress address = new InetSocketAddress(part[0], Integer.parseInt(part[1]));
        nodes.add(node(address));
        weights.put(address, Integer.parseInt(part[2]));
        weighted |= !part[2].equals("1");
      }
      NodeLocator ring = new KetamaNodeLocator(nodes, DefaultHashAlgorithm.KETAMA_HASH,
          weighted ? weights : new HashMap<>(), new DefaultKetamaNodeLocatorConfiguration());
      if (arguments.length > 0) {
        ring = new DefaultConnectionFactory().createLocator(nodes);
      }
      for (String key : keys) {
        out.append(ring.getPrimary(key).getSocketAddress().toString().substring(1)).append('\n');
      }
    }
    System.out.print(out);
  }
}
