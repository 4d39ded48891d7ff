# Installing the kubectl plugin, so that all users of the node can run it, with or without sudo.

PLUGIN=/usr/local/lib/bluetooth.liken.sh
PLUGIN_REQUIREMENTS=deploy/images/bluetooth-operator/plugin/requirements.txt
PLUGIN_PROGRAMS="kubectl-bluetooth kubectl_complete-bluetooth"

has_plugin() { [ -e $PLUGIN/kubectl-bluetooth ]; }

# Sets $python to a Python 3.11 or newer, or fails. On RHEL 9, such a Python is only available under
# a name with its version.
find_python() {
    for name in python3 python3.14 python3.13 python3.12 python3.11; do
        python=$(command -v $name) && "$python" -Ic 'import sys; sys.exit(sys.version_info < (3, 11))' && return
    done
    return 1
}

# Installs or updates the plugin. The operator works without the plugin, so a missing Python or
# builder does not fail the installation.
install_plugin() {
    if ! find_python; then
        say "The kubectl plugin needs Python 3.11 or newer. Install that and run this again, or see docs/start/install.md."
        return
    fi
    say "Installing the kubectl plugin"
    draft=$PLUGIN.new
    rm -rf $draft
    mkdir -p $draft/libraries
    if cmp -s $PLUGIN_REQUIREMENTS $PLUGIN/requirements.txt; then
        cp -Rp $PLUGIN/libraries $draft
    elif ! (download_libraries $draft/libraries); then
        rm -rf $draft
        say "The kubectl plugin was not installed. Run this again, or see docs/start/install.md."
        return
    fi
    # Copy the files instead of linking them, because root must not run files that the owner of the
    # clone can change later.
    cp -RL $PLUGIN_REQUIREMENTS packages/kubectl-bluetooth/src/kubectl_bluetooth $draft
    launcher __main__ >$draft/kubectl-bluetooth
    launcher completion >$draft/kubectl_complete-bluetooth
    cp deploy/installer/kubectl $draft
    chmod +x $draft/kubectl $draft/kubectl*-bluetooth
    chmod -R a+rX,go-w $draft
    rm -rf $PLUGIN
    mv $draft $PLUGIN
    link_plugin
    # Compile the bytecode in advance, because other users cannot write it here. Only rich, segno
    # and yaml are compiled, because the plugin does not import the other libraries.
    "$python" -Im compileall -q $PLUGIN/kubectl_bluetooth $PLUGIN/libraries/rich $PLUGIN/libraries/segno $PLUGIN/libraries/yaml
}

# Usage: download_libraries FOLDER
# Downloads the plugin's Python libraries in a container, because Debian's Python comes without pip
# and venv.
download_libraries() {
    name=localhost/kubectl-bluetooth-libraries
    find_builder
    # By default, Docker and Podman would also copy the whole archive into their logs.
    build bluetooth-operator --target plugin -t $name &&
        $builder run --rm --network=none --log-driver=none $name tar -c -C /plugin . | tar -x -C "$1" &&
        $builder rmi $name >/dev/null
}

launcher() {
    cat <<PYTHON
#!$python -I
import os, sys
sys.path[:0] = ["$PLUGIN", "$PLUGIN/libraries"]
# The plugin calls kubectl, and sudo's path may lack its folder.
os.environ["PATH"] = os.environ.get("PATH", os.defpath) + ":/usr/local/bin:/snap/bin:$PLUGIN"
from kubectl_bluetooth.$1 import main
sys.exit(main())
PYTHON
}

is_our_link() { [ "$(readlink "$1")" = "$PLUGIN/${1##*/}" ]; }

link_plugin() {
    folder=/usr/local/bin
    case :$SUDO_PATH: in *":$folder:"*) ;; *) [ ! -w /usr/bin ] || folder=/usr/bin ;; esac
    mkdir -p $folder
    for program in $PLUGIN_PROGRAMS; do
        if [ ! -e "$folder/$program" ]; then
            ln -sf "$PLUGIN/$program" $folder
        elif ! is_our_link "$folder/$program"; then
            say "$folder/$program was installed in another way, and is not updated."
        fi
    done
}

remove_plugin() {
    for program in $PLUGIN_PROGRAMS; do
        for link in "/usr/local/bin/$program" "/usr/bin/$program"; do
            ! is_our_link "$link" || rm "$link"
        done
    done
    rm -rf $PLUGIN
}
