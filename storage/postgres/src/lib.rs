//! The store's engine on PostgreSQL 14 or later. It needs no extension and no superuser.
