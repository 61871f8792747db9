//! What only Linux has, and its portable form.

pub(crate) use self::system::*;

#[cfg(all(target_os = "linux", not(feature = "portable")))]
mod system {
    use std::fs::File;
    use std::io;
    use std::os::fd::{AsFd as _, BorrowedFd, OwnedFd};

    use rustix::thread::{LinkNameSpaceType, UnshareFlags, move_into_link_name_space};
    use tappers::Interface;
    use tappers::linux::Tun;

    /// Moves this thread into a new network namespace.
    #[expect(deprecated, reason = "it is unsound only for the table of file descriptors, which stays shared")]
    pub(crate) fn enter_new_namespace() -> io::Result<()> {
        Ok(rustix::thread::unshare(UnshareFlags::NEWNET)?)
    }

    /// Returns the network namespace of this thread, which lasts at least as long as the descriptor.
    pub(crate) fn current_namespace() -> io::Result<OwnedFd> {
        File::open("/proc/thread-self/ns/net").map(OwnedFd::from)
    }

    /// Moves this thread into a network namespace.
    pub(crate) fn enter_namespace(namespace: BorrowedFd<'_>) -> io::Result<()> {
        Ok(move_into_link_name_space(namespace, Some(LinkNameSpaceType::Network))?)
    }

    /// Creates a TUN device in this thread's namespace. Each read or write of the descriptor is one IP packet, and never blocks.
    pub(crate) fn create_device(name: &str) -> io::Result<OwnedFd> {
        let device = Tun::create_named(Interface::new(name)?)?;
        device.set_nonblocking(true)?;
        device.as_fd().try_clone_to_owned()
    }
}

#[cfg(any(not(target_os = "linux"), feature = "portable"))]
mod system {
    use std::io;
    use std::os::fd::{BorrowedFd, OwnedFd};

    pub(crate) fn enter_new_namespace() -> io::Result<()> {
        Err(no_namespaces())
    }

    pub(crate) fn current_namespace() -> io::Result<OwnedFd> {
        Err(no_namespaces())
    }

    pub(crate) fn enter_namespace(_namespace: BorrowedFd<'_>) -> io::Result<()> {
        Err(no_namespaces())
    }

    pub(crate) fn create_device(_name: &str) -> io::Result<OwnedFd> {
        Err(no_namespaces())
    }

    fn no_namespaces() -> io::Error {
        io::Error::new(io::ErrorKind::Unsupported, "only Linux has network namespaces")
    }
}
