package io.troupe.node.login.ldap;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import javax.naming.NamingException;
import javax.net.SocketFactory;

/**
 * Passes a socket factory to JNDI, which accepts only a class name and obtains an instance on the
 * connecting thread. Public only for JNDI.
 */
public final class LdapSocketFactory extends SocketFactory {
  private static final ScopedValue<SocketFactory> CURRENT = ScopedValue.newInstance();

  private final SocketFactory delegate = CURRENT.get();

  private LdapSocketFactory() {}

  /** Runs a connection attempt with the given socket factory. */
  static <T> T with(SocketFactory delegate, ScopedValue.CallableOp<T, NamingException> connect)
      throws NamingException {
    return ScopedValue.where(CURRENT, delegate).call(connect);
  }

  public static SocketFactory getDefault() {
    return new LdapSocketFactory();
  }

  @Override
  public Socket createSocket() throws IOException {
    return delegate.createSocket();
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    return delegate.createSocket(host, port);
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress from, int fromPort)
      throws IOException {
    return delegate.createSocket(host, port, from, fromPort);
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    return delegate.createSocket(host, port);
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort)
      throws IOException {
    return delegate.createSocket(host, port, from, fromPort);
  }
}
