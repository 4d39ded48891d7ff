# Corrects three faults in src/adapter.c and src/device.c of BlueZ 5.87.
# Run it with: sed --null-data --regexp-extended
# A correction changes nothing in a source that no longer contains its fault. Upstream has corrected the
# first two faults for the release after 5.87 (82af2beaf, 5bc6aa79e).

# A scan for a service ends bluetoothd at the first advertisement, because is_filter_match passes the arguments
# of queue_find in the wrong order, so that a UUID is called as a function (BlueZ issue 2282).
/queue_find\(eir_data->services,\s+m->data,\s+g_strcmp\)/ {
    s//queue_find(eir_data->services, is_same_uuid, m->data)/
    s/\nstatic bool is_filter_match\(/\
\/* Added by bluetooth.liken.sh, 2027-01-02. *\/\
static bool is_same_uuid(const void *uuid, const void *other)\
{\
\treturn strcmp(uuid, other) == 0;\
}\
&/
}

# dev_disconnected reads a device that adapter_remove_connection has freed, if a client has removed the device
# while it was connected (BlueZ issue 2221). Looking the device up again shows whether it still exists.
s/(adapter_remove_connection\(adapter, device, addr->type, reason\);)\s+(disconnect_notify\(device, reason\);)/\1\
\t\t\/* Changed by bluetooth.liken.sh, 2027-01-02. *\/\
\t\tdevice = btd_adapter_find_device(adapter, \&addr->bdaddr, addr->type);\
\t\tif (device)\
\t\t\t\2/

# After an LE device has refused its key, bluetoothd stops connecting it automatically until a timer ends. If the
# device has connected again meanwhile, device_add_connection removes the timer without doing its work, so the
# device never returns from its next sleep.
s/(timeout_remove\(dev->auth_retry_id\);\s+dev->auth_retry_id = 0;\s+dev->auth_failures = 0;)(\s+\})/\1\
\t\t\/* Added by bluetooth.liken.sh, 2027-01-02. *\/\
\t\tdevice_set_auto_connect(dev, TRUE);\2/
